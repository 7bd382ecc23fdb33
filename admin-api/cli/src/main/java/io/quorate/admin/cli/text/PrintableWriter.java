package io.quorate.admin.cli.text;

import io.quorate.raftqueue.system.PlainText;
import java.io.IOException;
import java.io.Writer;
import java.util.StringTokenizer;

/**
 * Escapes the characters that a {@link Table} escapes, except for line ends and tabs. The escapes
 * are those of JSON, so a JSON text that passes keeps its value.
 */
public final class PrintableWriter extends Writer {

  private static final String KEPT = "\n\r\t";

  private final Writer out;

  public PrintableWriter(Writer out) {
    this.out = out;
  }

  @Override
  public void write(char[] text, int offset, int length) throws IOException {
    StringTokenizer parts = new StringTokenizer(new String(text, offset, length), KEPT, true);
    while (parts.hasMoreTokens()) {
      String part = parts.nextToken();
      out.write(KEPT.contains(part) ? part : PlainText.printable(part));
    }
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
