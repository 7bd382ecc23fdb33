package io.quorate.bridge.webhook;

import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.Nullable;

/**
 * What a request has led to. It has nothing of the receiver's text.
 *
 * @param pause that the receiver asks for; zero without one
 */
record Answer(Kind kind, String reason, Duration pause) {

  private static final Duration MAX_PAUSE = Duration.ofHours(1);

  enum Kind {
    TAKEN,
    /** The receiver wants no more requests. */
    GONE,
    /** No request has reached the receiver. */
    UNREACHABLE,
    /** The receiver asks for fewer requests. That is never an attempt. */
    THROTTLED,
    /**
     * The receiver is down or full. That is an attempt only if it takes other messages meanwhile.
     */
    UNAVAILABLE,
    /** As {@link #UNAVAILABLE}, but from a gateway, whose handler may fail at this one message. */
    NO_UPSTREAM,
    FAILED
  }

  static Answer of(Kind kind, String reason) {
    return new Answer(kind, reason, Duration.ZERO);
  }

  static Answer ofStatus(int status, @Nullable String retryAfter) {
    String reason = "the receiver has answered with the status " + status;
    if (status / 100 == 2) {
      return of(Kind.TAKEN, reason);
    } else if (status == 410) {
      return of(Kind.GONE, reason);
    } else if (retryAfter != null) {
      return new Answer(Kind.THROTTLED, reason, pause(retryAfter.strip()));
    }
    return of(
        switch (status) {
          case 429 -> Kind.THROTTLED;
          case 503 -> Kind.UNAVAILABLE;
          case 502, 504 -> Kind.NO_UPSTREAM;
          default -> Kind.FAILED;
        },
        reason);
  }

  private static Duration pause(String retryAfter) {
    try {
      Duration asked =
          retryAfter.matches("[0-9]{1,15}")
              ? Duration.ofSeconds(Long.parseLong(retryAfter))
              : Duration.between(
                  Instant.now(),
                  ZonedDateTime.parse(retryAfter, DateTimeFormatter.RFC_1123_DATE_TIME));
      return asked.isNegative()
          ? Duration.ZERO
          : asked.compareTo(MAX_PAUSE) > 0 ? MAX_PAUSE : asked;
    } catch (DateTimeParseException e) {
      return Duration.ZERO;
    }
  }
}
