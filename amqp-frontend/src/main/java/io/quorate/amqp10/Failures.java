package io.quorate.amqp10;

import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.raftqueue.api.failure.RefusedException;
import org.jspecify.annotations.Nullable;

/** The errors of AMQP 1.0 for the refusals that all protocols share. */
final class Failures {

  private Failures() {}

  /** Null if the error is an internal one. */
  static @Nullable EndpointError of(Throwable error) {
    Throwable cause = RefusedException.cause(error);
    if (cause instanceof EndpointException known) {
      return known.error();
    }
    return cause instanceof RefusedException refused
        ? EndpointError.of(condition(refused.reason()), String.valueOf(cause.getMessage()))
        : null;
  }

  private static Condition condition(RefusedException.Reason reason) {
    return switch (reason) {
      case NOT_FOUND -> Condition.NOT_FOUND;
      case PRECONDITION_FAILED, EXISTS, PROTECTED -> Condition.PRECONDITION_FAILED;
      case RESOURCE_LOCKED -> Condition.RESOURCE_LOCKED;
      case ACCESS_REFUSED -> Condition.UNAUTHORIZED_ACCESS;
      case COMMAND_INVALID -> Condition.INVALID_FIELD;
      case UNAVAILABLE -> Condition.INTERNAL_ERROR;
      case NOT_ALLOWED -> Condition.NOT_ALLOWED;
      case CONNECTION_FORCED -> Condition.CONNECTION_FORCED;
      case RESOURCE_EXHAUSTED -> Condition.RESOURCE_LIMIT_EXCEEDED;
    };
  }
}
