package io.quorate.raftqueue.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.link.v1.CatalogApplied;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.Hello;
import io.quorate.link.v1.Removed;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.EOFException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Both ends of a link check which node of which cluster is at the other end. */
@Tag("cluster")
@Timeout(120)
class LinkIdentityTest {

  /** No link of these tests ends because the other side is silent. */
  private static final SettingValues PATIENT =
      SettingValues.DEFAULTS.with(LinkSettings.TIMEOUT, Duration.ofMinutes(1));

  private final RecordingListener events = new RecordingListener();

  /** Returns a hello without a receiver or an id. */
  private static Hello.Builder hello(String cluster, int node) {
    return new LinkIdentity(cluster, node, 1).hello(1).toBuilder();
  }

  @Test
  void aNodeRejectsALinkThatIsMeantForAnotherNodeOrCluster() throws Exception {
    events.clusterId = "one";
    try (TestLinkServer first = new TestLinkServer(events, PATIENT)) {
      for (Hello.Builder wrong :
          List.of(
              hello("c", 2).setToNode(3),
              hello("c", 1),
              hello("c", 2).setRelease("0.3.0").setMaxLevel(3),
              hello("other", 2).setToNode(1),
              hello("c", 2).setToNode(1).setClusterId("two"))) {
        try (StalledSocket<FromNode> peer = StalledSocket.open(first.port(), FromNode.parser())) {
          peer.send(ToNode.newBuilder().setHello(wrong).build());
          Hello reply = peer.next(FromNode::hasHello).getHello();
          assertThat(reply.getNode()).isEqualTo(1);
          assertThat(reply.getClusterId()).isEqualTo("one");
          peer.awaitEnd();
          assertThat(events.hasInbound()).as("%s", wrong).isFalse();
        }
      }
      try (StalledSocket<FromNode> peer = StalledSocket.open(first.port(), FromNode.parser())) {
        peer.send(ToNode.newBuilder().setHello(hello("c", 2)).build());
        assertThat(events.awaitInbound().node()).isEqualTo(2);
      }
    }
  }

  @Test
  void aReleaseWithoutAServedLevelIsRefusedAlsoAtItsOwnLevel() {
    events.level = 3;
    LinkIdentity own = new LinkIdentity("c", 1, 1);
    Hello tooOld = hello("c", 2).setRelease("0.3.0").setMaxLevel(3).build();
    assertThat(own.findMismatch(tooOld, 2, events).reason())
        .contains("got release 0.3.0 (levels 1 to 3). Start release", "one release at a time");
    assertThat(own.findMismatch(tooOld.toBuilder().setMaxLevel(4).build(), 2, events)).isNull();
  }

  @Test
  void onlyAnotherIdUnderTheSameNameShowsASecondCluster() {
    events.clusterId = "one";
    LinkIdentity own = new LinkIdentity("c", 1, 1);
    assertThat(
            List.of(
                hello("c", 2).setClusterId("two"),
                hello("other", 2).setClusterId("two"),
                hello("c", 1).setClusterId("one")))
        .map(other -> own.findMismatch(other.build(), 0, events))
        .map(LinkIdentity.Mismatch::isOtherCluster)
        .containsExactly(true, false, false);
  }

  @Test
  void aLinkSendsNothingButItsHelloUntilTheIntendedNodeAnswers() throws Exception {
    events.clusterId = "one";
    ToNode message =
        ToNode.newBuilder().setCatalogApplied(CatalogApplied.getDefaultInstance()).build();
    try (ServerSocket address = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        PeerLink link = linkTo(2, address.getLocalPort(), events)) {
      link.start();
      for (FromNode.Builder wrong :
          List.of(
              FromNode.newBuilder().setHello(hello("c", 4)),
              FromNode.newBuilder().setHello(hello("other", 2)),
              FromNode.newBuilder().setHello(hello("c", 2).setClusterId("two")),
              FromNode.newBuilder().setRemoved(Removed.getDefaultInstance()))) {
        try (StalledSocket<ToNode> peer = StalledSocket.accept(address, ToNode.parser())) {
          Hello received = peer.next(any -> true).getHello();
          assertThat(received.getToNode()).isEqualTo(2);
          assertThat(received.getClusterId()).isEqualTo("one");
          link.send(message);
          peer.send(wrong.build());
          assertThatThrownBy(() -> peer.next(any -> true)).isInstanceOf(EOFException.class);
          assertThat(link.isUp()).isFalse();
        }
      }
      try (StalledSocket<ToNode> peer = StalledSocket.accept(address, ToNode.parser())) {
        peer.send(FromNode.newBuilder().setHello(hello("c", 2)).build());
        events.await("outbound opened");
      }
    }
  }

  @Test
  void anOpenLinkEndsWhenEitherNodeLearnsThatItsClusterHasAnotherId() throws Exception {
    for (boolean serverLearns : List.of(true, false)) {
      RecordingListener server = new RecordingListener();
      RecordingListener client = new RecordingListener();
      (serverLearns ? client : server).clusterId = "one";
      try (TestLinkServer first = new TestLinkServer(server, PATIENT);
          PeerLink link = linkTo(1, first.port(), client)) {
        link.start();
        client.await("outbound opened");
        server.awaitInbound();
        (serverLearns ? server : client).clusterId = "two";
        client.await("outbound closed");
        server.await("inbound closed");
      }
    }
  }

  private static PeerLink linkTo(int node, int port, RecordingListener listener) {
    return new PeerLink(
        node, "127.0.0.1", port, null, new LinkIdentity("c", 3, 1), listener, PATIENT);
  }
}
