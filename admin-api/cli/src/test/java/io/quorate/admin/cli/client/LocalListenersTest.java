package io.quorate.admin.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.admin.Credentials;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.GetStatusRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** With real sockets. A check that trusts nobody sees them as those of another user. */
@EnabledOnOs(OS.LINUX)
class LocalListenersTest {

  private final LocalListeners own = LocalListeners.ofThisMachine(null, true);
  private final LocalListeners foreign = new LocalListeners(own.tables(), Set.of(), true);

  @Test
  void theCallersOwnListenerIsTrustedAtItsAddress() throws IOException {
    for (ServerSocketChannel server :
        List.of(
            ServerSocketChannel.open(), ServerSocketChannel.open(StandardProtocolFamily.INET))) {
      try (server) {
        Endpoint endpoint = listen(server, "127.0.0.1");
        assertThat(own.findObstacle(endpoint)).isNull();
        assertThat(own.findObstacle(new Endpoint("127.0.0.2", endpoint.port())))
            .isEqualTo("has no listener");
      }
    }
  }

  @Test
  void theListenerOfAnotherUserGetsNoConnection() throws IOException {
    try (ServerSocketChannel server = ServerSocketChannel.open();
        AdminClient client =
            new AdminClient(
                List.of(listen(server, "127.0.0.1")),
                Credentials.of("ann", "secret"),
                endpoint -> null,
                foreign::findObstacle,
                Duration.ofSeconds(5),
                new Gaps())) {
      assertThatThrownBy(
              () ->
                  client.call(
                      ClusterServiceGrpc.getGetStatusMethod(),
                      GetStatusRequest.getDefaultInstance()))
          .hasMessageContainingAll("belongs to another user", "--endpoint");
      server.configureBlocking(false);
      assertThat(server.accept()).isNull();
    }
  }

  @Test
  void aConnectionOfAnotherUserCountsAfterItsListenerHasClosed() throws IOException {
    ServerSocketChannel server = ServerSocketChannel.open();
    Endpoint endpoint = listen(server, "127.0.0.1");
    try (SocketChannel client = SocketChannel.open(server.getLocalAddress());
        SocketChannel accepted = server.accept()) {
      server.close();
      assertThat(accepted.getRemoteAddress()).isEqualTo(client.getLocalAddress());
      assertThat(foreign.findObstacle(endpoint)).contains("belongs to another user");
    }
  }

  @Test
  void withoutTablesOnlyTheWellKnownLoginIsSent(@TempDir Path empty) {
    Endpoint endpoint = new Endpoint("127.0.0.1", 1);
    assertThat(new LocalListeners(empty, Set.of(0), false).findObstacle(endpoint)).isNull();
    assertThat(new LocalListeners(empty, Set.of(0), true).findObstacle(endpoint))
        .contains("does not tell who listens");
  }

  private static Endpoint listen(ServerSocketChannel server, String host) throws IOException {
    server.bind(new InetSocketAddress(host, 0));
    return new Endpoint(host, server.socket().getLocalPort());
  }
}
