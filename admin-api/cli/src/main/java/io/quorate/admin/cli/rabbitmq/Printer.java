package io.quorate.admin.cli.rabbitmq;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Prints results as RabbitMQ does, since scripts split them at tabs and skip lines by count. */
record Printer(ParsedLine line, PrintWriter out, PrintWriter err) {

  /** Spreadsheets for East Asia also take the wide forms of these signs. */
  private static final Pattern FORMULA = Pattern.compile("\\h*[-=+@－＝＋＠]");

  private static final Pattern NEGATIVE = Pattern.compile("-[0-9]+(\\.[0-9]+)?");

  boolean isJson() {
    return line.formatter().equals("json");
  }

  private boolean isCsv() {
    return line.formatter().equals("csv");
  }

  /** Stands for a figure that is not known. An empty cell would shift the columns for awk. */
  JsonElement unknown() {
    return isJson() ? JsonNull.INSTANCE : new JsonPrimitive("unknown");
  }

  /** The line that says what a command is about to do. */
  void announce(String text) {
    if (!line.has("--quiet") && !line.has("--silent") && !isJson() && !isCsv()) {
      out.println(PlainText.printable(text) + " ...");
    }
  }

  void warn(String text) {
    err.println("Warning: " + PlainText.printable(text));
  }

  void println(Object result) {
    out.println(result);
  }

  void table(List<JsonObject> rows, String columnNames) {
    table(rows, columnNames, true);
  }

  /** A table without rows has no header either. */
  void table(List<JsonObject> rows, String columnNames, boolean hasHeader) {
    List<String> columns = List.of(columnNames.split(" ", -1));
    if (isJson()) {
      printJson(rows, columns);
      return;
    }
    List<List<String>> lines = new ArrayList<>();
    if (hasHeader && !rows.isEmpty() && !line.has("--silent") && !line.has("--no-table-headers")) {
      lines.add(columns);
    }
    for (JsonObject row : rows) {
      lines.add(
          columns.stream().map(column -> PlainText.printable(cell(value(row, column)))).toList());
    }
    if (line.formatter().equals("pretty_table")) {
      printAligned(lines, columns.size());
    } else {
      lines.forEach(this::printRow);
    }
  }

  private void printAligned(List<List<String>> lines, int columns) {
    int[] widths =
        IntStream.range(0, columns)
            .map(i -> lines.stream().mapToInt(cells -> cells.get(i).length()).max().orElse(0))
            .toArray();
    for (List<String> cells : lines) {
      out.println(
          IntStream.range(0, columns)
              .mapToObj(i -> cells.get(i) + " ".repeat(widths[i] - cells.get(i).length()))
              .collect(Collectors.joining(" │ ", "│ ", " │")));
    }
  }

  private void printRow(List<String> cells) {
    out.println(
        cells.stream()
            .map(cell -> isCsv() ? csv(cell) : cell)
            .collect(Collectors.joining(isCsv() ? "," : "\t")));
  }

  /** A spreadsheet reads a cell with an apostrophe at its start as a text. */
  private static String csv(String cell) {
    boolean isFormula = FORMULA.matcher(cell).lookingAt() && !NEGATIVE.matcher(cell).matches();
    return (isFormula ? "\"'" : "\"") + cell.replace("\"", "\"\"") + '"';
  }

  private void printJson(List<JsonObject> rows, List<String> columns) {
    out.println("[");
    String separator = "";
    for (JsonObject row : rows) {
      JsonObject shown = new JsonObject();
      columns.forEach(column -> shown.add(column, value(row, column)));
      out.println(separator + shown);
      separator = ",";
    }
    out.println("]");
  }

  private static JsonElement value(JsonObject row, String column) {
    return row.has(column) ? row.get(column) : new JsonPrimitive("");
  }

  private static String cell(JsonElement value) {
    if (value instanceof JsonArray items) {
      return items.asList().stream().map(Printer::cell).collect(Collectors.joining(", ", "[", "]"));
    } else if (value instanceof JsonObject table) {
      return table.entrySet().stream()
          .map(entry -> "{\"" + entry.getKey() + "\"," + entry.getValue() + "}")
          .collect(Collectors.joining(",", "[", "]"));
    }
    return value.isJsonNull() ? "" : value.getAsString();
  }
}
