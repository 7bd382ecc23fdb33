package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.FaultyDisk;
import io.quorate.raftqueue.raft.ratis.LogDamage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Real nodes under load, with faults of the network, the disks and the threads. The seed fixes the
 * faults, but not the order in which threads run.
 */
@Tag("raft")
class SeededFaultsTest {
  private static final List<String> PAUSE_POINTS =
      List.of(
          "RaftServerImpl.appendEntries",
          "RaftServerImpl.appendEntries.logComplete",
          "RaftServerImpl.requestVote",
          "RaftServerImpl.installSnapshot");

  private enum Fault {
    ISOLATION,
    ONE_WAY_CUT,
    SITTING_OUT,
    TRANSFER,
    PAUSED_THREADS,
    SLOW_FORCE,
    FAILED_FORCE,
    DAMAGE,
    POWER_CUT
  }

  @TempDir Path directory;
  private CheckedGroup group;
  private Random load;

  static LongStream seeds() {
    long first = Long.getLong("quorate.raft.first", 1);
    return LongStream.range(first, first + Long.getLong("quorate.raft.seeds", 1));
  }

  @AfterEach
  void stop() {
    PAUSE_POINTS.forEach(CodeInjectionForTesting::remove);
    group.close();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void replicasAgreeAndKeepWhatWasConfirmed(long seed) throws Exception {
    Random random = new Random(seed);
    load = new Random(random.nextLong());
    group = new CheckedGroup(directory);
    group.found();
    List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    Collections.shuffle(faults, random);
    for (Fault fault : faults) {
      int any = 1 + random.nextInt(3);
      int leader = group.leader();
      int node = random.nextBoolean() && leader != 0 ? leader : any;
      System.out.println("seed " + seed + ": " + fault + " at node " + node);
      inject(fault, node, random);
      group.heal();
      if (random.nextBoolean()) {
        group.check();
      }
    }
    group.check();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aGroupSurvivesFailuresWhileANodeLosesAndGainsItsVote(long seed) throws Exception {
    Random random = new Random(seed);
    group = new CheckedGroup(directory);
    group.found();
    for (int round = 0; round < 2; round++) {
      int node = (awaitLeader() + random.nextInt(2)) % 3 + 1;
      List<Integer> others = CheckedGroup.FOUNDERS.stream().filter(id -> id != node).toList();
      interruptChange(others, List.of(node), random);
      interruptChange(CheckedGroup.FOUNDERS, List.of(), random);
      group.changeMembers(CheckedGroup.FOUNDERS);
      group.check();
    }
  }

  /** Three of four nodes vote, and the fourth listens. */
  @ParameterizedTest
  @MethodSource("seeds")
  void aGroupElectsALeaderAlthoughAVoterHasMissedAChange(long seed) throws Exception {
    Random random = new Random(seed);
    group = new CheckedGroup(directory);
    group.found();
    group.start(4);
    int listener = 4;
    group.changeMembers(CheckedGroup.FOUNDERS, List.of(listener));
    for (int round = 0; round < 2; round++) {
      group.check();
      List<Integer> all = group.running();
      List<Integer> voters = new ArrayList<>(all);
      voters.remove((Integer) listener);
      Collections.shuffle(voters, random);
      int leaving = voters.remove(0);
      voters.add(listener);
      int failing = voters.get(0);
      int absent = voters.get(1 + random.nextInt(2));
      System.out.printf("voters %s: node %d misses that, node %d fails%n", voters, absent, failing);
      group.stop(absent);
      group.changeMembers(all);
      group.changeMembersAt(failing, voters, List.of(leaving));
      group.confirm();
      group.stop(failing);
      group.start(absent);
      group.check();
      group.start(failing);
      listener = leaving;
    }
    group.check();
  }

  /** Node 3 may have led, so that its log is longer than what the others have committed. */
  @ParameterizedTest
  @MethodSource("seeds")
  void aReplicaThatGetsItsCopyElectsNoRemovedMember(long seed) throws Exception {
    Random random = new Random(seed);
    group = new CheckedGroup(directory);
    group.found();
    int leader = 1 + random.nextInt(3);
    group.lead(leader);
    if (random.nextBoolean()) {
      group.snapshot(1);
    }
    for (int entries = 100 + random.nextInt(200); entries > 0; entries--) {
      group.propose(leader);
    }
    group.check();
    group.isolate(3);
    for (int uncommitted = random.nextInt(200); uncommitted > 0; uncommitted--) {
      group.propose(3);
    }
    group.stop(3);
    group.heal();
    group.changeMembersAt(1, List.of(1, 2), List.of());
    group.changeMembersAt(1, List.of(1), List.of());
    group.confirm();

    group.interruptCopy(1 + random.nextInt(4));

    group.checkReturnOfRemovedMember();
  }

  /** Restarts the leader and some others once a node has one of the two entries of a change. */
  private void interruptChange(List<Integer> voters, List<Integer> listeners, Random random)
      throws Exception {
    int leader = awaitLeader();
    int witness = 1 + random.nextInt(3);
    int entries = 1 + random.nextInt(2);
    long nextIndex = group.log(leader).getNextIndex() + entries;
    int[] stopped =
        IntStream.rangeClosed(1, 3).filter(id -> random.nextBoolean() || id == leader).toArray();
    System.out.printf(
        "voters %s from node %d: %s stop after entry %d at node %d%n",
        voters, leader, Arrays.toString(stopped), entries, witness);
    RatisGroup replica = group.replica(leader);
    CompletableFuture<Void> change =
        replica
            .changeMembers(replica.members().all(), voters, listeners)
            .orTimeout(15, TimeUnit.SECONDS);
    while (!change.isDone() && group.log(witness).getNextIndex() < nextIndex) {
      LockSupport.parkNanos(50_000);
    }
    group.isolate(leader);
    group.stop(stopped);
    group.heal();
    group.start(stopped);
    group.check();
  }

  private int awaitLeader() {
    AtomicInteger leader = new AtomicInteger();
    group.until(() -> leader.updateAndGet(last -> group.leader()) != 0);
    return leader.get();
  }

  private void inject(Fault fault, int node, Random random) throws Exception {
    switch (fault) {
      case ISOLATION -> {
        group.isolate(node);
        work();
        work();
      }
      case ONE_WAY_CUT -> {
        group.cluster.running.get(node % 3 + 1).node.refuse(Set.of(node));
        work();
      }
      case SITTING_OUT -> {
        group.replica(node).setSittingOut(true);
        work();
        group.replica(node).setSittingOut(false);
      }
      case TRANSFER -> {
        group.running().forEach(from -> group.replica(from).transferLeadership(node % 3 + 1));
        work();
      }
      case PAUSED_THREADS -> {
        // They stay, and mix with the faults that follow.
        Random pauses = new Random(random.nextLong());
        PAUSE_POINTS.forEach(
            point ->
                CodeInjectionForTesting.put(
                    point,
                    (local, remote, arguments) ->
                        pause(pauses.nextInt(10) == 0 ? pauses.nextInt(60) : 0)));
      }
      case SLOW_FORCE -> {
        try (FaultyDisk unused = new FaultyDisk(group.files(node), () -> pause(150))) {
          work();
        }
      }
      case FAILED_FORCE -> {
        try (FaultyDisk unused = FaultyDisk.failing(group.files(node))) {
          work();
          group.stop(node);
        }
        group.start(node);
      }
      case DAMAGE -> {
        work();
        group.stop(node);
        LogDamage.values()[random.nextInt(LogDamage.values().length)].apply(group.files(node));
        group.start(node);
      }
      case POWER_CUT -> {
        work();
        group.close();
        for (int each : CheckedGroup.FOUNDERS) {
          LogDamage.TORN_WRITE.apply(group.files(each));
        }
        group.start(1, 2, 3);
      }
    }
  }

  /** Each node that takes itself for the leader proposes, and any node takes snapshots. */
  private void work() {
    for (int step = 0; step < 40; step++) {
      for (int node : group.running()) {
        group.propose(node);
        if (load.nextInt(8) == 0) {
          group.replica(node).propose(new byte[60_000], null);
        }
        if (load.nextInt(20) == 0) {
          group.replica(node).takeSnapshot();
        }
      }
      pause(12);
    }
  }

  private static boolean pause(int ms) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
    return true;
  }
}
