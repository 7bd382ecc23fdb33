package io.quorate.node.http;

import java.util.Collections;
import java.util.Iterator;

/**
 * An HTTP response.
 *
 * @param status HTTP status, such as 200 or 503
 * @param contentType media type with the character set
 * @param body the text
 * @param rest further parts of a long text, which are made while it is sent
 */
public record Page(int status, String contentType, String body, Iterator<String> rest) {

  public Page(int status, String contentType, String body) {
    this(status, contentType, body, Collections.emptyIterator());
  }

  /** A page of plain text in UTF-8 that ends with a line break. */
  public static Page text(int status, String body) {
    return new Page(status, "text/plain; charset=utf-8", body + "\n");
  }
}
