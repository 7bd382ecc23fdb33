package io.quorate.bridge.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.bridge.net.BridgeUri;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionsTest {

  private static final int LIMIT = 10;

  @Test
  void ownConnectionsLeaveRoomForAsManyStandIns() throws IOException {
    // No connection is dialled before its first request.
    try (Connections connections = new Connections(null, null, "cluster", LIMIT)) {
      BridgeUri uri = BridgeUri.parse("amqp://127.0.0.1");
      assertThat(Stream.generate(() -> connections.acquireOwn(uri)).takeWhile(Objects::nonNull))
          .hasSize(LIMIT / 2);

      for (int i = 0; i < LIMIT; i++) {
        connections.reserve(true);
      }

      assertThatThrownBy(() -> connections.reserve(true))
          .hasMessageContaining("bridge.max-connections");
      assertThatThrownBy(() -> connections.reserve(false))
          .hasMessageContaining("bridge.max-connections");
    }
  }
}
