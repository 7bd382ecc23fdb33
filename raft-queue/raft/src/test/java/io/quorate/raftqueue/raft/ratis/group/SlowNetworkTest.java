package io.quorate.raftqueue.raft.ratis.group;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.ListState;
import io.quorate.raftqueue.raft.ratis.SlowPort;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes that reach each other through slow ports. */
@Tag("raft")
class SlowNetworkTest {
  @TempDir Path directory;
  private TestCluster cluster;

  private void start() throws Exception {
    cluster = new TestCluster(directory, 3);
    startBehindSlowPorts();
  }

  private void startBehindSlowPorts() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.slowPorts.put(node, new SlowPort(cluster.port(node)));
    }
    cluster.startAll();
    await(() -> cluster.tryPropose("first"));
    cluster.awaitCaughtUp();
    // A founder that has missed the first election does not vote before it has an entry.
    await(() -> cluster.running.values().stream().allMatch(member -> member.state().size() > 0));
  }

  @AfterEach
  void stop() throws Exception {
    cluster.close();
    for (SlowPort port : cluster.slowPorts.values()) {
      port.close();
    }
  }

  @Test
  void aRoundTripLongerThanTheMinimumTimeoutLeavesALease() throws Exception {
    start();
    cluster.slowPorts.values().forEach(port -> port.delayMs = 160);
    await(() -> cluster.tryPropose("far"));
    // Any lease from before the delay has ended when this entry is committed.
    await(() -> cluster.tryPropose("farther"));
    await(() -> cluster.leading().group().leaseValid());
  }

  /** No leader has told the new processes its round trip, so they must learn it from late votes. */
  @Test
  void nodesThatStartFarFromEachOtherElectALeader() throws Exception {
    start();
    cluster.close();
    cluster.slowPorts.values().forEach(port -> port.delayMs = 300);
    cluster.startAll();
    await(() -> cluster.tryPropose("far"));
  }

  @Test
  void anEntryThatTakesLongerThanAnyTimeoutIsCommittedByItsLeader() throws Exception {
    start();
    cluster.slowPorts.values().forEach(port -> port.bytesPerSecond = 400 << 10);
    RaftGroup leader = cluster.leading().group();
    long term = leader.status().term();
    leader.propose(new byte[2 << 20], null).get(60, TimeUnit.SECONDS);
    assertThat(leader.status().term()).isEqualTo(term);
  }

  /** The reply to a heartbeat does not say which entries the follower has. */
  @Test
  void aNewLeaderServesAlthoughTheReplyToItsFirstEntryIsLost() throws Exception {
    start();
    int old = cluster.leader();
    List<SlowPort> ports =
        Stream.of(1, 2, 3).filter(node -> node != old).map(cluster.slowPorts::get).toList();
    ports.forEach(port -> port.losesFirstReply.set(true));
    cluster.stop(old);
    await(() -> cluster.tryPropose("second"));
    assertThat(ports).anyMatch(port -> !port.losesFirstReply.get());
  }

  /** It has committed the entries, so it refuses their copies, and no later entry follows. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIdleGroupAddsANodeWhoseFirstReplyIsLost(boolean listens) throws Exception {
    cluster = new TestCluster(directory, 2, List.of(TestCluster.GROUP), TestCluster.STEADY);
    SlowPort port = new SlowPort(cluster.port(2));
    cluster.slowPorts.put(2, port);
    RaftGroup leader = cluster.start(1, List.of(1)).group();
    await(() -> cluster.tryPropose("first"));
    await(() -> ((RatisGroup) leader).machine().updaterIndex() >= leader.status().commitIndex());
    cluster.start(2, List.of());
    port.losesFirstReply.set(true);

    leader
        .changeMembers(
            List.of(1), listens ? List.of(1) : List.of(1, 2), listens ? List.of(2) : List.of())
        .get(30, TimeUnit.SECONDS);

    assertThat(port.losesFirstReply).isFalse();
    assertThat(listens ? leader.listeners() : leader.status().members()).contains(2);
  }

  /** It also refuses what the leader sends before the first refusal arrives. */
  @Test
  void aFollowerThatIsBehindGetsItsEntriesOnce() throws Exception {
    cluster =
        new TestCluster(
            directory.resolve("steady"), 3, List.of(TestCluster.GROUP), TestCluster.STEADY);
    startBehindSlowPorts();
    int old = cluster.leader();
    int behind = cluster.follower();
    int next = 6 - old - behind;
    cluster.stop(behind);
    String missed = "x".repeat(200_000);
    cluster.propose(missed, null);
    // The next leader does not know what the follower has.
    await(
        () -> {
          cluster.leading().group().transferLeadership(next).exceptionally(late -> null).join();
          return cluster.leader() == next;
        });
    cluster.propose("y".repeat(50_000), null); // Its refusal comes well after that of a heartbeat.
    int size = cluster.leading().state().size();
    SlowPort port = cluster.slowPorts.get(behind);
    port.delayMs = 250;
    port.bytesPerSecond = 400 << 10;
    port.forwardedBytes.set(0);

    ListState returned = cluster.start(behind).state();

    await(() -> returned.size() >= size);
    cluster.propose("behind all copies", null);
    await(() -> returned.size() > size);
    assertThat(port.forwardedBytes).hasValueLessThan(2L * missed.length());
  }

  @Test
  void aLeaderThatSitsOutIsReplacedAndCatchesUpLater() throws Exception {
    start();
    TestCluster.Member old = cluster.leading();
    old.group().setSittingOut(true);
    assertThat(old.group().leaseValid()).isFalse();
    await(() -> cluster.leading() != old);
    int size = old.state().size();
    await(() -> cluster.tryPropose("without it"));
    assertThat(old.state().size()).isEqualTo(size);
    old.group().setSittingOut(false);
    await(() -> old.state().size() > size);
  }

  @Test
  void aTransferToASilentNodeDoesNotInterruptTheLeader() throws Exception {
    cluster = TestCluster.steady(directory.resolve("steady"));
    int silent = cluster.follower();
    cluster.stop(silent);
    cluster.propose("missed", null);
    RaftGroup leader = cluster.leading().group();
    var transfer = leader.transferLeadership(silent);
    leader.propose(new byte[1], null).get(20, TimeUnit.SECONDS);
    assertThatThrownBy(transfer::join).hasMessageContaining("is silent or behind");
    await(leader::leaseValid);
  }
}
