package io.quorate.chaos.differential;

import java.util.List;

/**
 * A protocol that is compared.
 *
 * @param page the file in {@code docs} that has the table of the differences
 */
record Subject(String page, List<Kind> kinds, List<Difference> differences) {

  static List<Subject> all() {
    return List.of(
        AmqpCases.SUBJECT, HttpCases.SUBJECT, StreamProtocolCases.SUBJECT, StompCases.SUBJECT);
  }

  /** The table that the page must have. */
  String table() {
    StringBuilder table = new StringBuilder("| In RabbitMQ | In Quorate | Why |\n|---|---|---|\n");
    differences.forEach(difference -> table.append(difference.row()).append('\n'));
    return table.toString();
  }

  @Override
  public String toString() {
    return page;
  }
}
