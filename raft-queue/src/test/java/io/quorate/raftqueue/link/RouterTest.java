package io.quorate.raftqueue.link;

import static io.quorate.raftqueue.link.TestPort.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.AdminRequest;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.link.route.Relay;
import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The links of three nodes with a key, over real connections. */
@Tag("cluster")
class RouterTest {

  /** No link ends by a timeout: only a change of its route ends it. */
  private static final SettingValues SETTINGS =
      SettingValues.DEFAULTS
          .with(LinkSettings.TIMEOUT, Duration.ofMinutes(1))
          .with(LinkSettings.DIRECT_AFTER, Duration.ofSeconds(1));

  private final ClusterKey key = ClusterKey.random();

  private final class Node implements AutoCloseable {
    final RecordingListener events = new RecordingListener();
    final List<PeerLink> links = new CopyOnWriteArrayList<>();
    final Map<Integer, Route> routesOfRaft = new ConcurrentHashMap<>();
    final LinkIdentity identity;
    final LinkServer server;
    final Router router;
    final TestPort port;

    Node(int number) throws IOException {
      identity = new LinkIdentity("c", number, 1);
      server = new LinkServer(identity, () -> events, SETTINGS);
      router = new Router(number, () -> links, routesOfRaft::put, SETTINGS);
      events.ping = () -> Ping.newBuilder().putAllSilentMs(router.heardNodes()).build();
      port =
          new TestPort(
              key, Map.of(LinkServer.MAGIC, server::accept, Relay.MAGIC, router.relay()::accept));
    }

    PeerLink connect(int node, int to) throws InterruptedException {
      PeerLink link = new PeerLink(node, "127.0.0.1", to, key, identity, events, SETTINGS);
      links.add(link);
      link.start();
      router.start();
      await(link::isUp);
      return link;
    }

    @Override
    public void close() {
      router.close();
      links.forEach(PeerLink::close);
      server.close();
      port.close();
    }
  }

  @Test
  void aLinkGoesThroughTheThirdNodeWhileItsCableIsCut() throws Exception {
    try (Node first = new Node(1);
        Node second = new Node(2);
        Node third = new Node(3);
        Cable cable = new Cable(second.port.port(), 0)) {
      PeerLink link = first.connect(2, cable.port());
      first.connect(3, third.port.port());
      third.connect(2, second.port.port());

      cable.cut();
      await(() -> first.router.relayedNodes().equals(Map.of(2, 3)) && link.directAddress() == null);
      // The link on the cut cable has ended, although its close did not get through.
      second.events.await("inbound closed");
      await(link::isUp);
      assertThat(first.routesOfRaft.get(2).isRelayed()).isTrue();
      assertThat(first.router.heardNodes()).containsOnlyKeys(3);
      assertThat(first.router.problems())
          .extracting(Problem::text)
          .containsExactly("node 1 reaches node 2 through node 3, not directly");
      assertArrives(link, second);

      cable.mend();
      await(() -> link.directAddress() != null && third.router.relay().connections() == 0);
      assertThat(first.routesOfRaft.get(2).isRelayed()).isFalse();
      assertThat(first.router.problems()).isEmpty();
      assertArrives(link, second);
    }
  }

  private static void assertArrives(PeerLink link, Node receiver) throws InterruptedException {
    byte[] content = new byte[1 << 20];
    new Random(receiver.events.requests.size()).nextBytes(content);
    ToNode message =
        ToNode.newBuilder()
            .setAdmin(AdminRequest.newBuilder().setRequest(ByteString.copyFrom(content)))
            .build();
    link.send(message);
    await(() -> receiver.events.requests.contains(message));
  }
}
