package io.quorate.admin.cli.text;

import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** Rows with a header, in aligned columns. A {@link Screen} gets long texts cut in their middle. */
public final class Table<T> {

  /**
   * @param cells the heading, then one for each row
   */
  private record Column(boolean isLeft, List<String> cells) {}

  /** Texts are not cut to less. */
  private static final int MIN_WIDTH = 8;

  private final List<T> rows;
  private final List<Column> columns = new ArrayList<>();

  public Table(List<T> rows) {
    this.rows = rows;
  }

  /** Adds a column of texts. */
  public Table<T> left(String heading, Function<T, Object> cell) {
    return add(true, heading, cell);
  }

  /** Adds a column of numbers, which are never cut. */
  public Table<T> right(String heading, Function<T, Object> cell) {
    return add(false, heading, cell);
  }

  private Table<T> add(boolean isLeft, String heading, Function<T, Object> cell) {
    List<String> cells = new ArrayList<>(List.of(heading));
    rows.forEach(row -> cells.add(PlainText.printable(String.valueOf(cell.apply(row)))));
    columns.add(new Column(isLeft, cells));
    return this;
  }

  /** The number of rows. */
  public int size() {
    return rows.size();
  }

  /** Whether it can be printed without cutting a text. */
  public boolean fits(PrintWriter out) {
    return lineWidth(fullWidths()) <= Screen.columnsOf(out);
  }

  private int[] fullWidths() {
    return columns.stream()
        .mapToInt(column -> column.cells().stream().mapToInt(Table::width).max().orElseThrow())
        .toArray();
  }

  private static int lineWidth(int[] widths) {
    return Arrays.stream(widths).sum() + 2 * (widths.length - 1);
  }

  public void print(PrintWriter out) {
    int[] widths = fullWidths();
    fit(widths, Screen.columnsOf(out));
    for (int line = 0; line <= rows.size(); line++) {
      out.println(line(line, widths));
    }
  }

  /** Narrows the widest columns with texts until a line fits. */
  private void fit(int[] widths, int screenWidth) {
    int excess = lineWidth(widths) - screenWidth;
    for (; excess > 0; excess--) {
      int widest = -1;
      for (int i = 0; i < widths.length; i++) {
        if (columns.get(i).isLeft()
            && widths[i] > Math.max(MIN_WIDTH, widest < 0 ? 0 : widths[widest])) {
          widest = i;
        }
      }
      if (widest < 0) {
        return;
      }
      widths[widest]--;
    }
  }

  /** Both ends stay: many names differ there only. */
  private static String cut(String cell, int width) {
    int length = width(cell);
    if (length <= width) {
      return cell;
    }
    int[] points = cell.codePoints().toArray();
    int head = width / 2;
    int tail = width - head - 1;
    return new String(points, 0, head) + "…" + new String(points, length - tail, tail);
  }

  private String line(int number, int[] widths) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < widths.length; i++) {
      String cell = cut(columns.get(i).cells().get(number), widths[i]);
      String blanks = " ".repeat(widths[i] - width(cell));
      line.append(i == 0 ? "" : "  ");
      line.append(columns.get(i).isLeft() ? cell + blanks : blanks + cell);
    }
    return line.toString().stripTrailing();
  }

  private static int width(String cell) {
    return cell.codePointCount(0, cell.length());
  }
}
