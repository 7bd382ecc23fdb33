package io.quorate.raftqueue.fitness;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.NodeFitness;
import io.quorate.link.v1.Ping;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The nodes of one group in virtual time, each with its real {@link Fitness}. */
class AttendanceTest {

  private static final int GROUP = 0;
  private static final long STEP_MS = 10;
  private static final long PING_MS = 400;
  private static final long PROBE_MS = 300;

  private final List<Node> nodes = new ArrayList<>();
  private long now;
  private long minTimeoutMs = 200;
  private boolean othersCanElect = true;
  private int group = GROUP;
  private List<Integer> failed = List.of();

  /** A probe that is sent again and again, and that is held up until some time. */
  private final class Resource {
    long blockedUntil;
    long probeAt;

    long waitMs() {
      if (now >= probeAt && now >= blockedUntil) {
        probeAt = now + PROBE_MS;
      }
      return Math.max(0, now - probeAt);
    }
  }

  private final class Node {
    final int id;
    final long phase;
    final Fitness fitness = new Fitness(now);
    final Attendance attendance;
    final Map<Integer, Attendance.Heard> heard = new HashMap<>();
    final Resource disk = new Resource();
    final Resource loop = new Resource();
    FitnessReport report = FitnessReport.FIT;
    long frozenUntil;
    boolean leads = true;
    boolean hasAlarm;
    boolean isWorthItsRoom;
    boolean isSaturated;
    boolean isDown;
    boolean hasSatOut;

    Node(int id, Random random) {
      this.id = id;
      this.attendance = new Attendance(id, fitness);
      this.phase = STEP_MS * random.nextInt(40);
      disk.probeAt = now + random.nextInt((int) PROBE_MS);
      loop.probeAt = now + random.nextInt((int) PROBE_MS);
    }

    void step() {
      if (isDown) {
        nodes.forEach(other -> other.heard.remove(id));
      }
      if (isDown || now < frozenUntil) {
        return;
      }
      long diskMs = disk.waitMs();
      long loopMs = loop.waitMs();
      if (now == frozenUntil || (now + phase) % Fitness.TICK_MS == 0) {
        fitness.observe(
            now,
            Fitness.TICK_MS,
            new Fitness.Signs(diskMs, leads ? loopMs : 0, loopMs, hasAlarm, isSaturated, true),
            minTimeoutMs);
        List<Integer> voters = nodes.stream().map(node -> node.id).toList();
        Integer leader = othersCanElect ? (Integer) (id % nodes.size() + 1) : null;
        report =
            attendance.decide(
                List.of(new Attendance.Group(group, voters, leader, isWorthItsRoom, failed)),
                heard);
        hasSatOut |= sitsOut();
      }
      if ((now + phase) % PING_MS == 0) {
        Ping ping = Ping.newBuilder().setFitness(report.toMessage()).build();
        nodes.forEach(
            other -> other.heard.put(id, new Attendance.Heard(FitnessReport.fromPing(ping), now)));
      }
    }

    boolean sitsOut() {
      return report.groupsSatOut().contains(group);
    }
  }

  private void start(int size, Random random) {
    nodes.clear();
    IntStream.rangeClosed(1, size).forEach(id -> nodes.add(new Node(id, random)));
    run(2_000);
  }

  private Node start(int size) {
    start(size, new Random(1));
    return nodes.get(0);
  }

  private void run(long ms) {
    for (long end = now + ms; now < end; now += STEP_MS) {
      nodes.forEach(Node::step);
    }
  }

  /** Returns the time that it took. */
  private long runUntil(long limitMs, BooleanSupplier condition) {
    long began = now;
    while (!condition.getAsBoolean()) {
      assertThat(now - began).isLessThan(limitMs);
      run(STEP_MS);
    }
    return now - began;
  }

  @Test
  void aNodeWhoseDiskHangsSitsOutWithinTwoSecondsAndUntilItWorks() {
    for (int seed = 0; seed < 50; seed++) {
      start(3, new Random(seed));
      Node sick = nodes.get(0);
      sick.disk.blockedUntil = now + 20_000;
      runUntil(2_000, sick::sitsOut);
      assertThat(sick.report.ailments()).containsExactly(Ailment.HANGING_DISK);
      runUntil(23_000, () -> !sick.sitsOut());
      assertThat(now).isGreaterThan(sick.disk.blockedUntil);
    }
  }

  @Test
  void aFailedReplicaIsNoPartOfTheMajorityThatLetsAnotherSitOut() {
    failed = List.of(2);
    Node low = start(3);
    low.hasAlarm = true;
    run(10_000);
    assertThat(low.report.ailments()).containsExactly(Ailment.LOW_DISK);
    assertThat(low.hasSatOut).isFalse();
  }

  @Test
  void onlyAHangingDiskMakesANodeLeaveTheCatalog() {
    group = -1;
    Node sick = start(3);
    sick.loop.blockedUntil = now + 20_000;
    run(10_000);
    assertThat(sick.report.ailments()).containsExactly(Ailment.STALLED_LOOP);
    assertThat(sick.hasSatOut).isFalse();
    sick.disk.blockedUntil = now + 20_000;
    runUntil(2_000, sick::sitsOut);
  }

  @Test
  void aStallThatAllNodesShareMovesNothing() {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      start(random.nextBoolean() ? 3 : 5, random);
      for (int stall = 0; stall < 5; stall++) {
        int kind = random.nextInt(4);
        long endMs = now + STEP_MS * random.nextInt(500);
        for (Node node : nodes) {
          long ownEndMs = endMs + STEP_MS * random.nextInt(20);
          switch (kind) {
            case 0 -> node.disk.blockedUntil = ownEndMs;
            case 1 -> node.loop.blockedUntil = ownEndMs;
            case 2 -> node.frozenUntil = endMs;
            default -> node.hasAlarm = true;
          }
        }
        run(endMs - now + 200);
        nodes.forEach(node -> node.hasAlarm = false);
        run(STEP_MS * random.nextInt(300));
      }
      assertThat(nodes).as("seed %d", seed).noneMatch(node -> node.hasSatOut);
    }
  }

  @Test
  void aReplicaTakesPartWhileTheOthersAreNoFitMajority() {
    Node sick = start(3);
    sick.disk.blockedUntil = Long.MAX_VALUE;
    runUntil(2_000, sick::sitsOut);

    nodes.get(1).isDown = true;
    runUntil(200, () -> !sick.sitsOut());
    nodes.get(1).isDown = false;
    runUntil(2_000, sick::sitsOut);

    nodes.get(2).disk.blockedUntil = Long.MAX_VALUE;
    runUntil(2_000, () -> !sick.sitsOut());
    assertThat(nodes.get(2).hasSatOut).isFalse();
  }

  @Test
  void twoOfFiveSitOutAndTheOnlyReplicaNever() {
    start(5).disk.blockedUntil = Long.MAX_VALUE;
    nodes.get(1).hasAlarm = true;
    runUntil(2_000, () -> nodes.get(0).sitsOut() && nodes.get(1).sitsOut());

    Node single = start(1);
    single.disk.blockedUntil = Long.MAX_VALUE;
    run(5_000);
    assertThat(single.report.ailments()).containsExactly(Ailment.HANGING_DISK);
    assertThat(single.hasSatOut).isFalse();
  }

  @Test
  void aGroupThatElectsNoLeaderGetsItsReplicaBack() {
    Node sick = start(3);
    sick.hasAlarm = true;
    runUntil(2_000, sick::sitsOut);
    othersCanElect = false;
    runUntil(6_000, () -> !sick.sitsOut());
    run(5_000);
    assertThat(sick.sitsOut()).isFalse();
    othersCanElect = true; // they may only have been slow
    runUntil(1_500, sick::sitsOut);

    othersCanElect = false;
    runUntil(6_000, () -> !sick.sitsOut());
    othersCanElect = true;
    assertThat(runUntil(31_000, sick::sitsOut)).isGreaterThan(29_000);
  }

  @Test
  void aSecondNodeThatRunsLowOnDiskTakesPartAndTheFirstStaysOut() {
    Node first = start(3);
    first.hasAlarm = true;
    runUntil(2_000, first::sitsOut);
    nodes.get(1).hasAlarm = true;
    run(5_000);
    assertThat(first.sitsOut()).isTrue();
    assertThat(nodes.get(1).hasSatOut).isFalse();

    first.isWorthItsRoom = true;
    runUntil(200, () -> !first.sitsOut());
  }

  @Test
  void onePauseIsNoAilmentButRepeatedOnesAre() {
    Node node = start(3);
    node.disk.blockedUntil = now + 10_200;
    node.frozenUntil = now + 10_000;
    run(20_000);
    assertThat(node.hasSatOut).isFalse();

    for (int pause = 0; pause < 3; pause++) {
      node.frozenUntil = now + 1_000;
      run(2_000);
    }
    assertThat(node.sitsOut()).isTrue();
    assertThat(node.report.ailments()).containsExactly(Ailment.PAUSES);
  }

  @Test
  void aNodeThatPausesStaysWhileTheMajorityNeedsOneThatHasJustSatOut() {
    Node pausing = start(3);
    Node returned = nodes.get(1);
    returned.disk.blockedUntil = now + 5_000;
    run(10_000);
    assertThat(returned.hasSatOut).isTrue();
    for (int pause = 0; pause < 20; pause++) {
      pausing.frozenUntil = now + 1_000;
      run(2_000);
      assertThat(pausing.hasSatOut && returned.report.isOnProbation()).isFalse();
    }
    assertThat(pausing.sitsOut()).isTrue();
  }

  @Test
  void aSickDiskSitsOutAlsoWhileAllNodesPause() {
    for (boolean isFull : List.of(false, true)) {
      Node sick = start(3);
      pauseAll(10);
      sick.hasAlarm = isFull;
      sick.disk.blockedUntil = isFull ? 0 : Long.MAX_VALUE;
      pauseAll(5);
      for (int pause = 0; pause < 20; pause++) {
        pauseAll(1);
        assertThat(nodes).allMatch(node -> node.report.ailments().contains(Ailment.PAUSES));
        assertThat(nodes).filteredOn(Node::sitsOut).containsExactly(sick);
      }
    }
  }

  @Test
  void aSharedDiskThatHangsWhileAllNodesPauseMovesNothing() {
    for (int seed = 0; seed < 50; seed++) {
      start(3, new Random(seed));
      pauseAll(10);
      nodes.forEach(node -> node.disk.blockedUntil = Long.MAX_VALUE);
      pauseAll(10);
      assertThat(nodes).as("seed %d", seed).noneMatch(node -> node.hasSatOut);
    }
  }

  private void pauseAll(int times) {
    for (int pause = 0; pause < times; pause++) {
      nodes.forEach(node -> node.frozenUntil = now + 600);
      run(1_100);
    }
  }

  @Test
  void aStalledLoopCountsOnlyAtALeaderWhoseFollowersHaveTimeToSpare() {
    Node node = start(3);
    node.leads = false;
    node.loop.blockedUntil = Long.MAX_VALUE;
    nodes.get(1).isSaturated = true;
    run(3_000);
    assertThat(node.report.ailments()).isEmpty();

    node.leads = true;
    run(3_000);
    assertThat(node.report.ailments()).containsExactly(Ailment.STALLED_LOOP);
    assertThat(node.hasSatOut).isFalse();

    nodes.get(1).isSaturated = false;
    runUntil(2_000, node::sitsOut);
  }

  @Test
  void workThatStallsEveryLeaderMovesOnce() {
    Node first = start(3);
    first.loop.blockedUntil = now + 2_500;
    runUntil(2_000, first::sitsOut);
    nodes.get(1).loop.blockedUntil = now + 20_000;
    run(25_000);
    assertThat(nodes.get(1).hasSatOut).isFalse();
  }

  @Test
  void aNodeTurnsClientsAwayAfterTenSecondsAndGivesItsDiskUpAfterSixty() {
    Node node = start(3);
    node.disk.blockedUntil = Long.MAX_VALUE;
    assertThat(runUntil(12_000, node.attendance::isTurningClientsAway)).isGreaterThan(10_000);
    assertThat(runUntil(51_000, node.attendance::isDiskLost)).isGreaterThan(48_000);

    node.disk.blockedUntil = now;
    node.hasAlarm = true;
    run(20_000);
    assertThat(node.sitsOut()).isTrue();
    assertThat(node.attendance.isTurningClientsAway()).isFalse();
  }

  @Test
  void nodesWhoseSharedDiskHangsKeepTheirClientsAndDoNotEnd() {
    start(3);
    nodes.forEach(node -> node.disk.blockedUntil = Long.MAX_VALUE);
    run(100_000);
    assertThat(nodes)
        .noneMatch(node -> node.attendance.isTurningClientsAway() || node.attendance.isDiskLost());
  }

  @Test
  void theLimitFollowsTheMinimumElectionTimeout() {
    minTimeoutMs = 2_000;
    Node node = start(3);
    node.disk.blockedUntil = Long.MAX_VALUE;
    assertThat(runUntil(5_000, node::sitsOut)).isGreaterThan(4_000);
  }

  @Test
  void aNodeThatHasSatOutIsOnProbationAndCountsItsSteadinessAnew() {
    Node node = start(3);
    assertThat(node.report.isOnProbation()).isFalse();
    node.disk.blockedUntil = now + 3_000;
    runUntil(2_000, node::sitsOut);
    runUntil(5_000, () -> !node.sitsOut());
    assertThat(runUntil(31_000, () -> !node.report.isOnProbation())).isGreaterThan(29_000);
    assertThat(node.report.steadyMs()).isEqualTo(30_000);
  }

  @Test
  void readsThePingsOfLaterReleases() {
    FitnessReport report =
        new FitnessReport(
            EnumSet.allOf(Ailment.class), Set.of(Ailment.PAUSES), Set.of(-1, 3), true);
    NodeFitness later = report.toMessage().toBuilder().addStrainsValue(99).build();
    assertThat(FitnessReport.fromPing(Ping.newBuilder().setFitness(later).build()))
        .isEqualTo(report);
  }
}
