package io.quorate.amqp10;

import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.raftqueue.api.RefusedException;
import org.jspecify.annotations.Nullable;

/** Errors of the broker, and of the parts that all protocols share, as those of AMQP 1.0. */
final class Failures {

  private Failures() {}

  /** Null if the error is an internal one. */
  static @Nullable EndpointError of(Throwable error) {
    Throwable cause = RefusedException.cause(error);
    if (cause instanceof EndpointException known) {
      return known.error();
    }
    Condition condition =
        cause instanceof RefusedException refused
            ? condition(refused.reason())
            : cause instanceof ProtocolException protocol ? condition(protocol) : null;
    return condition == null
        ? null
        : EndpointError.of(condition, String.valueOf(cause.getMessage()));
  }

  private static Condition condition(RefusedException.Reason reason) {
    return switch (reason) {
      case NOT_FOUND -> Condition.NOT_FOUND;
      case PRECONDITION_FAILED, PROTECTED -> Condition.PRECONDITION_FAILED;
      case RESOURCE_LOCKED -> Condition.RESOURCE_LOCKED;
      case ACCESS_REFUSED -> Condition.UNAUTHORIZED_ACCESS;
      case COMMAND_INVALID -> Condition.INVALID_FIELD;
      case UNAVAILABLE -> Condition.INTERNAL_ERROR;
    };
  }

  private static Condition condition(ProtocolException error) {
    return switch (error.replyCode()) {
      case NOT_FOUND -> Condition.NOT_FOUND;
      case PRECONDITION_FAILED -> Condition.PRECONDITION_FAILED;
      case RESOURCE_LOCKED -> Condition.RESOURCE_LOCKED;
      case ACCESS_REFUSED -> Condition.UNAUTHORIZED_ACCESS;
      case NOT_ALLOWED -> Condition.NOT_ALLOWED;
      case RESOURCE_ERROR -> Condition.RESOURCE_LIMIT_EXCEEDED;
      case CONNECTION_FORCED -> Condition.CONNECTION_FORCED;
      case INTERNAL_ERROR -> Condition.INTERNAL_ERROR;
      default -> Condition.INVALID_FIELD;
    };
  }
}
