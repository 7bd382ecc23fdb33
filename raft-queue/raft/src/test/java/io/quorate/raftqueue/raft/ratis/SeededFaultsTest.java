package io.quorate.raftqueue.raft.ratis;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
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
@Tag("replication")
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
