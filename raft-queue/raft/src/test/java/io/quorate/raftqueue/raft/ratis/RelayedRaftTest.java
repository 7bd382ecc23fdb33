package io.quorate.raftqueue.raft.ratis;

import static io.quorate.raftqueue.link.TestPort.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.link.TestPort;
import io.quorate.raftqueue.link.route.Relay;
import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Votes and appends between two nodes with a key, which reach each other through a relay only. */
@Tag("raft")
class RelayedRaftTest {

  private static final String HOST = "127.0.0.1";
  private static final ClusterKey KEY = ClusterKey.random();

  @TempDir Path directory;

  @Test
  void twoNodesElectAndCommitThroughARelay() throws Exception {
    List<Integer> ports = List.of(FreePort.reserve(), FreePort.reserve());
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getByName(HOST));
        Relay relay = new Relay(node -> new InetSocketAddress(HOST, ports.get(node - 1)), 100);
        TestPort relayPort = new TestPort(KEY, Map.of(Relay.MAGIC, relay::accept));
        RatisNode first = create(1, ports.get(0), silent.getLocalPort());
        RatisNode second = create(2, silent.getLocalPort(), ports.get(1))) {
      List<ListState> states = List.of(new ListState(), new ListState());
      List<RaftGroup> groups = List.of(start(first, states.get(0)), start(second, states.get(1)));

      Route toRelay = Route.direct(HOST, relayPort.port());
      first.setRoute(2, toRelay.onTo(2));
      second.setRoute(1, toRelay.onTo(1));

      byte[] entry = "x".repeat(100_000).getBytes(StandardCharsets.UTF_8);
      await(() -> groups.stream().anyMatch(group -> commits(group, entry)));
      await(() -> states.stream().allMatch(state -> state.size() > 0));
    }
  }

  @Test
  void aChangeOfTheRouteEndsAHandshakeThatHangs() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getByName(HOST))) {
      PeerAddresses addresses = new PeerAddresses();
      addresses.put(2, HOST, silent.getLocalPort());
      Route route = addresses.route(PeerIds.peerId(2));
      CompletableFuture<IOException> failure = new CompletableFuture<>();
      Runnable open =
          () -> {
            try {
              LeaderStream.open(route, KEY, "replies", null).close();
            } catch (IOException e) {
              failure.complete(e);
            }
          };
      new Thread(open).start();
      try (Socket accepted = silent.accept()) {
        addresses.setRoute(2, route.onTo(2));
        assertThat(failure.get(30, TimeUnit.SECONDS).toString()).doesNotContain("timed out");
        accepted.getInputStream().transferTo(OutputStream.nullOutputStream());
      }
    }
  }

  private RatisNode create(int node, int firstPort, int secondPort) throws IOException {
    List<RatisConfig.Peer> peers =
        List.of(
            new RatisConfig.Peer(1, HOST, firstPort), new RatisConfig.Peer(2, HOST, secondPort));
    Path data = directory.resolve("n" + node);
    return RatisNode.create(
        new RatisConfig("test", () -> "one", node, "", peers, data, KEY, TestCluster.LIMITS),
        List.of(),
        Map.of());
  }

  private static RaftGroup start(RatisNode node, ListState state) throws IOException {
    RaftGroup group = node.addGroup(TestCluster.GROUP, state);
    node.startGroup(group, List.of(1, 2));
    node.start();
    return group;
  }

  private static boolean commits(RaftGroup group, byte[] entry) {
    return group
        .propose(entry, null)
        .handle((done, failure) -> failure == null)
        .completeOnTimeout(false, 10, TimeUnit.SECONDS)
        .join();
  }
}
