package io.quorate.mqtt;

import io.quorate.mqtt.protocol.PacketType;
import io.quorate.mqtt.protocol.ReasonCode;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The packet ids of deliveries that a client may have kept from before a restore. It would drop a
 * new message with such an id as a duplicate. Only the client knows them, so all ids are released
 * once. For the connection's thread.
 */
final class StaleIds {

  private enum State {
    KEPT,
    RELEASING,
    STORING,
    GONE
  }

  private final MqttConnection connection;
  private final Supplier<CompletableFuture<Boolean>> store;
  private State state = State.KEPT;

  /**
   * @param store keeps later connections from releasing the ids again, which are in use by then
   */
  StaleIds(MqttConnection connection, Supplier<CompletableFuture<Boolean>> store) {
    this.connection = connection;
    this.store = store;
  }

  boolean areGone() {
    return state == State.GONE;
  }

  /** Call while no delivery is unacknowledged. Repeated calls do nothing. */
  void release() {
    if (state == State.KEPT) {
      state = State.RELEASING;
      for (int packetId = 1; packetId <= Deliveries.MAX_IDS; packetId++) {
        connection.acknowledge(PacketType.PUBREL, packetId, ReasonCode.SUCCESS);
      }
    }
  }

  void onPubcomp(int packetId) {
    if (state == State.RELEASING && packetId == Deliveries.MAX_IDS) {
      state = State.STORING;
      connection.await(
          store.get(),
          stored -> {
            state = State.GONE;
            connection.requestFlush();
          });
    }
  }
}
