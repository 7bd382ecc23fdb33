package io.quorate.admin.service;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stream.StreamStart;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A place in a stream, as a person writes it. */
final class StreamPlace {

  private static final Map<String, StreamStart> WORDS =
      Map.of("first", StreamStart.FIRST, "last", StreamStart.LAST, "next", StreamStart.NEXT);

  /** Those of {@code x-max-age}, and {@code d}, in which the command line prints days. */
  private static final Map<String, Duration> UNITS =
      Map.of(
          "s", Duration.ofSeconds(1),
          "m", Duration.ofMinutes(1),
          "h", Duration.ofHours(1),
          "d", Duration.ofDays(1),
          "D", Duration.ofDays(1),
          "M", Duration.ofDays(30),
          "Y", Duration.ofDays(365));

  private static final Pattern AGE = Pattern.compile("([0-9]{1,8})([smhdDMY])");

  private StreamPlace() {}

  /**
   * @throws RefusedException COMMAND_INVALID if the text is no place
   */
  static StreamStart parse(String text, long nowMs) {
    StreamStart named = WORDS.get(text);
    if (named != null) {
      return named;
    } else if (text.matches("[0-9]{1,18}")) {
      return StreamStart.atOffset(Long.parseLong(text));
    }
    Matcher age = AGE.matcher(text);
    if (age.matches()) {
      long unitMs = UNITS.getOrDefault(age.group(2), Duration.ZERO).toMillis();
      return StreamStart.atTime(Math.max(0, nowMs - unitMs * Long.parseLong(age.group(1))));
    }
    try {
      return StreamStart.atTime(Math.max(0, OffsetDateTime.parse(text).toInstant().toEpochMilli()));
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new RefusedException(
          RefusedException.Reason.COMMAND_INVALID,
          "invalid place in a stream: expected first, last, next, an offset, an age such as 10m,"
              + " or a time such as 2026-03-01T09:30:00Z, got '%s'".formatted(text));
    }
  }
}
