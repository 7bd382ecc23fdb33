package io.quorate.mqtt;

import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.ReasonCode;
import io.quorate.raftqueue.api.failure.RefusedException;
import org.jspecify.annotations.Nullable;

/** The reason codes of MQTT for the refusals that all protocols share. */
final class Failures {

  private Failures() {}

  /** Null if the error is an internal one. */
  static @Nullable ReasonCode reason(Throwable error) {
    Throwable cause = RefusedException.cause(error);
    if (cause instanceof MqttException known) {
      return known.reason();
    }
    return cause instanceof RefusedException refused ? reason(refused.reason()) : null;
  }

  private static ReasonCode reason(RefusedException.Reason reason) {
    return switch (reason) {
      case ACCESS_REFUSED, NOT_ALLOWED -> ReasonCode.NOT_AUTHORIZED;
      case CONNECTION_FORCED -> ReasonCode.SERVER_SHUTTING_DOWN;
      case PRECONDITION_FAILED -> ReasonCode.QUOTA_EXCEEDED; // the catalog is full
      case RESOURCE_EXHAUSTED -> ReasonCode.QUOTA_EXCEEDED;
      case UNAVAILABLE -> ReasonCode.SERVER_BUSY;
      case RESOURCE_LOCKED -> ReasonCode.SESSION_TAKEN_OVER;
      case NOT_FOUND, COMMAND_INVALID, EXISTS, PROTECTED -> ReasonCode.UNSPECIFIED_ERROR;
    };
  }
}
