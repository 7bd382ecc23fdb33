package io.quorate.streams;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.FrameException;
import org.jspecify.annotations.Nullable;

/** The codes of the stream protocol for the refusals that all protocols share. */
final class Failures {

  private Failures() {}

  /** Null if the error is an internal one. */
  static @Nullable Code code(Throwable error) {
    Throwable cause = RefusedException.cause(error);
    if (cause instanceof FrameException known) {
      return known.code();
    }
    return cause instanceof RefusedException refused ? code(refused.reason()) : null;
  }

  static Code code(RefusedException.Reason reason) {
    return switch (reason) {
      case NOT_FOUND -> Code.STREAM_DOES_NOT_EXIST;
      case ACCESS_REFUSED -> Code.ACCESS_REFUSED;
      case NOT_ALLOWED -> Code.VIRTUAL_HOST_ACCESS_FAILURE;
      case UNAVAILABLE -> Code.STREAM_NOT_AVAILABLE;
      case CONNECTION_FORCED -> Code.OK;
      case PRECONDITION_FAILED,
          EXISTS,
          PROTECTED,
          RESOURCE_LOCKED,
          RESOURCE_EXHAUSTED,
          COMMAND_INVALID ->
          Code.PRECONDITION_FAILED;
    };
  }

  /** Whether a refusal is the answer to one request; otherwise it ends the connection. */
  static boolean isOfRequest(RefusedException refusal) {
    return refusal.reason() != RefusedException.Reason.CONNECTION_FORCED
        && refusal.reason() != RefusedException.Reason.NOT_ALLOWED;
  }
}
