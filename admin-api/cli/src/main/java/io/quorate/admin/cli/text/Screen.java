package io.quorate.admin.cli.text;

import java.io.PrintWriter;
import java.io.Writer;

/**
 * An output that knows how wide it is, so that a {@link Table} fits. No text that it prints can
 * control the terminal.
 */
public final class Screen extends PrintWriter {

  private final int columns;

  /**
   * @param columns 0 for any width
   */
  public Screen(Writer out, int columns) {
    super(new PrintableWriter(out));
    this.columns = columns;
  }

  static int columnsOf(PrintWriter out) {
    return out instanceof Screen screen && screen.columns > 0 ? screen.columns : Integer.MAX_VALUE;
  }
}
