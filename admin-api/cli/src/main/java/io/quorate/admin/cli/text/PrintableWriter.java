package io.quorate.admin.cli.text;

import java.io.IOException;
import java.io.Writer;

/**
 * Escapes the characters that a {@link Table} escapes, except for line ends and tabs. The escapes
 * are those of JSON, so a JSON text that passes keeps its value.
 */
public final class PrintableWriter extends Writer {

  private final Writer out;

  public PrintableWriter(Writer out) {
    this.out = out;
  }

  @Override
  public void write(char[] text, int offset, int length) throws IOException {
    int end = offset + length;
    int written = offset;
    int next = offset;
    while (next < end) {
      int point = Character.codePointAt(text, next, end);
      int start = next;
      next += Character.charCount(point);
      if (!Table.isPrintable(point) && point != '\n' && point != '\r' && point != '\t') {
        out.write(text, written, start - written);
        for (char unit : Character.toChars(point)) {
          out.write(String.format("\\u%04x", (int) unit));
        }
        written = next;
      }
    }
    out.write(text, written, end - written);
  }

  @Override
  public void flush() throws IOException {
    out.flush();
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
