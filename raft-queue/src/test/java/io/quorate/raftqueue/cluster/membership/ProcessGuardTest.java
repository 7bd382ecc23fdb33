package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.Hello;
import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Guards on real directories, which the test passes hellos and stamps between. */
class ProcessGuardTest {
  private static final List<ClusterConfig.Node> NODES =
      List.of(new ClusterConfig.Node(1, "a", 1), new ClusterConfig.Node(2, "b", 1));

  @TempDir Path directory;
  private boolean isOtherLost;
  private int level = Release.LOWEST_SERVED_LEVEL;

  private final class Run implements ProcessGuard.Listener {
    final int node;
    final ProcessGuard guard;
    String end = "";

    Run(int node, long incarnation) throws IOException {
      this(node, incarnation, NODES);
    }

    Run(int node, long incarnation, List<ClusterConfig.Node> nodes) throws IOException {
      this.node = node;
      ClusterConfig config =
          ClusterConfig.of(
              "c", node, nodes, Files.createDirectories(directory.resolve("node" + node)));
      guard =
          new ProcessGuard(
              config,
              incarnation,
              () -> config.founders().withLevel(level),
              new NodeLinks(node, new LeaderDirectory()),
              other -> isOtherLost,
              this);
    }

    @Override
    public void onRefused(String reason) {
      end = reason;
    }

    @Override
    public void onUnknown(String reason) {
      onRefused(reason);
    }

    @Override
    public void onOutdated(long incarnation) {
      end = "after " + incarnation;
    }

    boolean admitsLink(Run other, boolean isAtAddress) {
      Hello.Builder hello = Hello.newBuilder().setNode(other.node);
      other.guard.introduce(hello, node);
      return guard.check(hello.build(), isAtAddress) == null;
    }

    boolean admitsRaft(Run other) {
      return guard.findRefusal(other.node, other.guard.stamp(node)) == null;
    }

    void tickFor(Run witness) throws IOException {
      guard.tick();
      witness.guard.ponged(node, Ping.newBuilder().setRun(guard.run()).build());
    }
  }

  private Path file() {
    return directory.resolve("node1").resolve(RunHistory.FILE);
  }

  @Test
  void exactlyTheCopiesFromBeforeTheLastPongAreRefused() throws IOException {
    Random random = new Random(58);
    Run witness = new Run(2, 1);
    Run real = new Run(1, 1);
    real.tickFor(witness);
    List<String> copies = new ArrayList<>(List.of(Files.readString(file())));
    int told = 0;
    for (int time = 2; time < 30; time++) {
      if (random.nextInt(3) == 0) {
        real = new Run(1, time);
      }
      if (random.nextBoolean()) {
        real.tickFor(witness);
        told = copies.size();
      } else {
        real.guard.tick();
      }
      copies.add(Files.readString(file()));
      if (random.nextInt(5) == 0) {
        witness.guard.tick();
        witness = new Run(2, time);
      }
      // The latest copy comes last, and stays.
      for (int age :
          List.of(random.nextInt(copies.size()), Math.max(0, told - 1), copies.size() - 1)) {
        Files.writeString(file(), copies.get(age));
        Run copy = new Run(1, time + 1L);
        boolean isCurrent = age >= told;
        assertThat(witness.admitsRaft(copy)).as("before its link").isFalse();
        assertThat(witness.admitsLink(copy, random.nextBoolean())).isEqualTo(isCurrent);
        assertThat(witness.admitsRaft(copy)).as("as a candidate").isEqualTo(isCurrent);
        assertThat(copy.admitsRaft(witness)).as("as a voter").isEqualTo(isCurrent);
        assertThat(copy.end.contains("older copy")).isEqualTo(!isCurrent);
      }
      assertThat(witness.end).isEmpty();
    }
  }

  @Test
  void aLoneFounderTakesNothingFromItsFormerClusterBeforeItHasAnId() throws IOException {
    Run witness = new Run(2, 1);
    new Run(1, 1).tickFor(witness);
    Files.delete(file());

    Run byRaft = new Run(1, 2, NODES.subList(0, 1));
    assertThat(byRaft.admitsRaft(witness)).isFalse();
    Run byLink = new Run(1, 2, NODES.subList(0, 1));
    assertThat(byLink.admitsLink(witness, false)).isFalse();

    assertThat(List.of(byRaft.end, byLink.end)).allMatch(end -> end.contains("second cluster"));
  }

  @Test
  void anEmptyDirectoryCountsOnlyAtTheAddressAndWithALaterIncarnation() throws IOException {
    Run witness = new Run(2, 1);
    new Run(1, 100).tickFor(witness);
    Files.delete(file());

    Run early = new Run(1, 99);
    assertThat(witness.admitsLink(early, true)).isFalse();
    assertThat(early.admitsLink(witness, false)).isFalse();
    assertThat(early.end).isEqualTo("after 100");

    Run empty = new Run(1, 101);
    assertThat(witness.admitsLink(empty, false)).isFalse();
    assertThat(witness.admitsRaft(empty)).isFalse();
    assertThat(witness.admitsLink(empty, true)).isTrue();
    assertThat(witness.admitsLink(empty, false)).isTrue();
    assertThat(witness.admitsRaft(empty)).isTrue();
  }

  @Test
  void aLateWitnessDoesNotEndACopyThatAMajorityHasAccepted() throws IOException {
    Run witness = new Run(2, 1);
    Run real = new Run(1, 100);
    real.tickFor(witness);
    String copy = Files.readString(file());
    real.tickFor(witness);
    Files.writeString(file(), copy);
    Run restored = new Run(1, 200);
    restored.guard.tick();

    assertThat(restored.admitsLink(witness, true)).isFalse();
    assertThat(restored.admitsRaft(witness)).isFalse();
    assertThat(restored.end).isEmpty();
  }

  @Test
  void aRequestWithoutAStampIsRefused() throws IOException {
    assertThat(new Run(2, 1).guard.findRefusal(1, new byte[0])).contains("too old");
  }

  @Test
  void belowTheServedLevelsRaftNeedsALinkFirst() throws IOException {
    Run witness = new Run(2, 1);
    Run other = new Run(1, 1);
    assertThat(witness.admitsRaft(other)).isTrue();

    level = Release.LOWEST_SERVED_LEVEL - 1;
    assertThat(witness.admitsRaft(other)).isFalse();
    assertThat(witness.admitsLink(other, false)).isTrue();
    assertThat(witness.admitsRaft(other)).isTrue();
    assertThat(witness.admitsRaft(new Run(1, 2))).as("it may run another release").isFalse();
  }

  @Test
  void neitherALostNodeNorADamagedFileStopsANode() throws IOException {
    Run witness = new Run(2, 1);
    Run real = new Run(1, 100);
    real.tickFor(witness);
    String copy = Files.readString(file());
    real.tickFor(witness);
    String latest = Files.readString(file());

    Files.writeString(file(), latest.replace("ticks: 2", "ticks: 1"));
    assertThat(new Run(1, 200).admitsLink(witness, true)).isTrue();

    Files.writeString(file(), copy);
    isOtherLost = true;
    Run recovered = new Run(1, 200);
    recovered.admitsLink(witness, false);
    recovered.admitsRaft(witness);
    assertThat(recovered.end).isEmpty();
  }
}
