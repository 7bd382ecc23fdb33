package io.quorate.admin.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.admin.definitions.DefinitionsText;
import io.vertx.core.buffer.Buffer;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of a request. It is JSON whatever its content type says: {@code curl -d} calls every
 * body a form. Only a file of definitions can be in a real form, as {@code curl -F} sends it.
 */
final class Bodies {

  private static final Pattern FILE_FIELD =
      Pattern.compile("(?im)^content-disposition:.*;\\s*name=\"?file\"?\\s*(;|$)");

  private static final Pattern BOUNDARY = Pattern.compile("(?i);\\s*boundary=(\"[^\"]*|[^;\\s]*)");

  private Bodies() {}

  /** Throws if the bytes are no text: a replaced byte would change a name or a password. */
  static String text(Buffer received, String type, boolean isFile) {
    if (received.length() == 0) {
      return "";
    }
    byte[] body = received.getBytes();
    boolean isForm = isFile && type.toLowerCase(Locale.ROOT).startsWith("multipart/");
    return DefinitionsText.decode(isForm ? fileOfForm(body, type) : body);
  }

  /** The field {@code file} of a form (RFC 7578), as bytes: the file has its own encoding. */
  private static byte[] fileOfForm(byte[] body, String type) {
    String form = "\r\n" + new String(body, ISO_8859_1);
    Matcher boundary = BOUNDARY.matcher(type);
    String delimiter = boundary.find() ? "\r\n--" + boundary.group(1).replace("\"", "") : "";
    int start = delimiter.isEmpty() ? -1 : form.indexOf(delimiter);
    while (start >= 0) {
      int end = form.indexOf(delimiter, start + delimiter.length());
      int headersEnd = form.indexOf("\r\n\r\n", start);
      if (headersEnd < 0 || end < headersEnd) {
        break;
      } else if (FILE_FIELD.matcher(form).region(start, headersEnd).find()) {
        return form.substring(Math.min(headersEnd + 4, end), end).getBytes(ISO_8859_1);
      }
      start = end;
    }
    throw HttpError.badRequest(
        "the form has no definitions: expected the field 'file', as in curl -F file=@NAME.json");
  }
}
