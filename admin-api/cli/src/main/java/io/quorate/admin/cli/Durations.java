package io.quorate.admin.cli;

import io.quorate.raftqueue.settings.ValueType;
import io.quorate.raftqueue.settings.ValueTypes;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Times for users: {@code 500ms}, {@code 10s} or {@code 2m}. The default unit is seconds. */
final class Durations implements ITypeConverter<Duration> {

  private static final ValueType<Duration> TIME =
      ValueTypes.duration(Duration.ofMillis(1), Duration.ofHours(1));

  @Override
  public Duration convert(String text) {
    try {
      return TIME.parse(text.matches("[0-9]+") ? text + "s" : text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "invalid time '" + text + "': expected " + TIME.description());
    }
  }

  /**
   * The age of something, in its largest unit: {@code 45s}, {@code 12m}, {@code 7h}, {@code 3d}.
   */
  static String text(Duration age) {
    long seconds = Math.max(0, age.toSeconds());
    if (seconds < 2 * 60) {
      return seconds + "s";
    } else if (seconds < 2 * 3_600) {
      return seconds / 60 + "m";
    }
    return seconds < 2 * 86_400 ? seconds / 3_600 + "h" : seconds / 86_400 + "d";
  }
}
