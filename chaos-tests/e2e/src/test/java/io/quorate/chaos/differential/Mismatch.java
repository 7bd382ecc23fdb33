package io.quorate.chaos.differential;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A field in which the replies of the brokers to a step differ.
 *
 * @param steps the texts of the case's steps, up to the one with these replies
 */
record Mismatch(
    Case origin,
    List<String> steps,
    String field,
    Map<String, String> rabbitMqReply,
    Map<String, String> quorateReply) {

  /** The value of a field that a reply does not have. */
  static final String ABSENT = "absent";

  String step() {
    return steps.get(steps.size() - 1);
  }

  String rabbitMq() {
    return rabbitMqReply.getOrDefault(field, ABSENT);
  }

  String quorate() {
    return quorateReply.getOrDefault(field, ABSENT);
  }

  /** Whether the field and its two values match these regular expressions as a whole. */
  boolean is(String fieldPattern, String rabbitMqPattern, String quoratePattern) {
    return field.matches(fieldPattern)
        && rabbitMq().matches("(?s)" + rabbitMqPattern)
        && quorate().matches("(?s)" + quoratePattern);
  }

  /** Whether a regular expression is found in the text of the last step. */
  boolean isAt(String pattern) {
    return Pattern.compile(pattern).matcher(step()).find();
  }

  /** Whether a regular expression is found in the text of any step so far. */
  boolean follows(String pattern) {
    return steps.stream().anyMatch(Pattern.compile(pattern).asPredicate());
  }

  @Override
  public String toString() {
    return "%s, field %s: %s | %s\n    %s\n  RabbitMQ: %s\n  Quorate:  %s"
        .formatted(
            origin,
            field,
            rabbitMq(),
            quorate(),
            String.join("\n    ", steps),
            rabbitMqReply,
            quorateReply);
  }
}
