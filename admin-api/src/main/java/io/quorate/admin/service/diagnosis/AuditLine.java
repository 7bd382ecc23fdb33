package io.quorate.admin.service.diagnosis;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A line of the {@link AuditLog}, and the node that has written it. */
public record AuditLine(
    long timeMs,
    int node,
    String action,
    String event,
    String outcome,
    String user,
    String peer,
    String details) {

  static final Comparator<AuditLine> OLDEST_FIRST = Comparator.comparingLong(AuditLine::timeMs);

  private static final String GAP = "gap";

  /** Empty for a line that a power cut has damaged. */
  static Optional<AuditLine> parse(String line, int node) {
    try {
      JsonObject fields = JsonParser.parseString(line).getAsJsonObject();
      UnaryOperator<String> text = name -> fields.has(name) ? fields.get(name).getAsString() : "";
      long timeMs = Instant.parse(text.apply("time")).toEpochMilli();
      String event = text.apply("event");
      return Optional.of(
          fields.has("count")
              ? new AuditLine(
                  timeMs, node, GAP, event, "", "(broker)", "", text.apply("count") + " " + event)
              : new AuditLine(
                  timeMs,
                  node,
                  text.apply("action"),
                  event,
                  text.apply("outcome"),
                  text.apply("user"),
                  text.apply("peer"),
                  text.apply("details")));
    } catch (JsonParseException | IllegalStateException | DateTimeParseException e) {
      return Optional.empty();
    }
  }

  /** A gap may hide any text. */
  boolean mayHave(String text) {
    String wanted = text.toLowerCase(Locale.ROOT);
    return action.equals(GAP)
        || Stream.of(action, event, outcome, user, peer, details)
            .anyMatch(field -> field.toLowerCase(Locale.ROOT).contains(wanted));
  }

  /** Returns the latest ones, the oldest first. */
  static List<AuditLine> latest(Stream<AuditLine> lines, int limit) {
    List<AuditLine> all = lines.sorted(OLDEST_FIRST).toList();
    return List.copyOf(all.subList(Math.max(0, all.size() - limit), all.size()));
  }
}
