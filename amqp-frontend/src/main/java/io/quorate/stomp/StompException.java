package io.quorate.stomp;

import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.Locale;

/** The content of an ERROR frame. Its texts are RabbitMQ's where it has one. */
final class StompException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The header {@code message}. */
  final String title;

  /** As in RabbitMQ, a frame that is merely wrong leaves its connection open. */
  final boolean isFatal;

  private StompException(String title, String detail, boolean isFatal) {
    super(detail, null, false, false);
    this.title = title;
    this.isFatal = isFatal;
  }

  static StompException of(String title, String detail, Object... values) {
    return new StompException(title, detail.formatted(values), false);
  }

  static StompException fatal(String title, String detail, Object... values) {
    return new StompException(title, detail.formatted(values), true);
  }

  /** An error that has its name from AMQP 0-9-1. */
  static StompException named(String name, String detail) {
    return new StompException(name.toLowerCase(Locale.ROOT), name + " - " + detail, true);
  }

  static StompException of(RefusedException refusal) {
    String name =
        switch (refusal.reason()) {
          case RESOURCE_EXHAUSTED, UNAVAILABLE -> "RESOURCE_ERROR";
          default -> refusal.reason().name();
        };
    return named(name, String.valueOf(refusal.getMessage()));
  }
}
