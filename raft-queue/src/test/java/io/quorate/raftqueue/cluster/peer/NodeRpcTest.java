package io.quorate.raftqueue.cluster.peer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.link.LinkIdentity;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.link.RecordingListener;
import io.quorate.raftqueue.link.TestLinkServer;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class NodeRpcTest {

  private final NodeLinks links = new NodeLinks(2, new LeaderDirectory(Runnable::run));
  private final NodeRpc rpc = new NodeRpc(links, new Standings(1, Map.of()));

  @Test
  void aRequestIsRefusedWhenItsLinkEnds() throws Exception {
    RecordingListener events = new RecordingListener();
    try (TestLinkServer server =
            new TestLinkServer(new RecordingListener(), SettingValues.DEFAULTS);
        PeerLink link =
            new PeerLink(
                1,
                "127.0.0.1",
                server.port(),
                null,
                new LinkIdentity("c", 2, 1),
                events,
                SettingValues.DEFAULTS)) {
      links.addPeer(link);
      link.start();
      events.await("outbound opened");
      CompletableFuture<Void> transfer = rpc.transferLeadership(1, 0, 2);
      server.close();
      events.await("outbound closed");
      rpc.onClosed(1);
      assertThatThrownBy(transfer::join)
          .hasCause(
              new RefusedException(
                  RefusedException.Reason.UNAVAILABLE, "the link to node 1 has ended"));
    }
  }

  @Test
  void aRequestToAnUnreachableNodeIsRefused() {
    assertThatThrownBy(() -> rpc.transferLeadership(1, 0, 2).join())
        .hasCause(
            new RefusedException(RefusedException.Reason.UNAVAILABLE, "node 1 cannot be reached"));
  }
}
