package io.quorate.admin.cli.text;

import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.io.Writer;
import org.jspecify.annotations.Nullable;

/**
 * An output that knows how wide it is, so that a {@link Table} fits. No text that it prints can
 * control the terminal.
 */
public final class Screen extends PrintWriter {

  /** The colour of a line, with its number in ECMA-48. */
  public enum Colour {
    PLAIN(0),
    RED(31),
    GREEN(32),
    YELLOW(33),
    MAGENTA(35);

    private final String sequence;

    Colour(int number) {
      sequence = "\033[" + number + "m";
    }
  }

  private final int columns;

  /** Takes the sequences for colours, which this writer would escape. Null without colours. */
  private final @Nullable PrintWriter terminal;

  /**
   * @param columns 0 for any width
   */
  public Screen(Writer out, int columns) {
    this(out, columns, false);
  }

  public Screen(Writer out, int columns, boolean hasColours) {
    super(new PrintableWriter(out));
    this.columns = columns;
    this.terminal = hasColours ? new PrintWriter(out) : null;
  }

  static int columnsOf(PrintWriter out) {
    return out instanceof Screen screen && screen.columns > 0 ? screen.columns : Integer.MAX_VALUE;
  }

  /** Prints a text as exactly one line, and in a colour if the output shows colours. */
  public static void println(PrintWriter out, Colour colour, String text) {
    PrintWriter terminal = out instanceof Screen screen ? screen.terminal : null;
    String line = PlainText.printable(text);
    if (terminal == null || colour == Colour.PLAIN) {
      out.println(line);
    } else {
      terminal.println(colour.sequence + line + Colour.PLAIN.sequence);
    }
  }
}
