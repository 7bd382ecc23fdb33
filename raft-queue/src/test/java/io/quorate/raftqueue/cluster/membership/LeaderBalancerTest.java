package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.fitness.Ailment;
import io.quorate.raftqueue.fitness.FitnessReport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Node 1 leads shard 0, which node 4 should lead. Unless a test keeps it, node 1 loses its replica.
 */
class LeaderBalancerTest {

  private static final long COMMIT_INDEX = 5_000;
  private static final FitnessReport SICK =
      new FitnessReport(Set.of(Ailment.HANGING_DISK), Set.of(), Set.of(), false);

  /** The Raft members that the leader knows. */
  private List<Integer> voters = List.of(1, 2, 3, 4);

  private List<Integer> members = List.of(4, 2, 3);
  private final Map<Integer, FitnessReport> reports = new HashMap<>();
  private long commitIndex = COMMIT_INDEX;
  private int leader = 1;
  private boolean refuses;
  private Set<Integer> down = Set.of();
  private long newLeadersIndex = COMMIT_INDEX;
  private final List<Integer> transfers = new ArrayList<>();

  private final LeaderBalancer balancer =
      new LeaderBalancer(
          ClusterConfig.of(
              "test", 1, List.of(new ClusterConfig.Node(1, "127.0.0.1", 1)), Path.of("")),
          (ClusterStatus)
              Proxy.newProxyInstance(
                  ClusterStatus.class.getClassLoader(),
                  new Class<?>[] {ClusterStatus.class},
                  (proxy, method, arguments) ->
                      switch (method.getName()) {
                        case "isReachable" -> !down.contains((Integer) arguments[0]);
                        case "nodes" -> List.of(node(1), node(2), node(3), node(4));
                        case "groups" ->
                            List.of(
                                new ClusterStatus.Group(
                                    0,
                                    leader,
                                    leader == 1 ? "LEADER" : "FOLLOWER",
                                    1,
                                    commitIndex,
                                    0,
                                    members,
                                    voters));
                        case "replicas" ->
                            CompletableFuture.completedFuture(
                                List.of(
                                    replica(1, commitIndex),
                                    replica(2, commitIndex),
                                    replica(4, newLeadersIndex)));
                        case "transferLeadership" -> {
                          transfers.add((Integer) arguments[1]);
                          yield refuses
                              ? CompletableFuture.failedFuture(new IOException("refused"))
                              : CompletableFuture.completedFuture(null);
                        }
                        default -> throw new UnsupportedOperationException(method.getName());
                      }),
          node -> reports.getOrDefault(node, FitnessReport.FIT),
          node -> false);

  @Test
  void aNodeThatLosesItsReplicaHandsOverAtOnce() {
    balancer.tick();
    assertThat(transfers).containsExactly(4);
  }

  @Test
  void aNodeThatLosesItsReplicaPassesOverADeadMember() {
    down = Set.of(4);
    balancer.tick();
    assertThat(transfers).containsExactly(2);
  }

  @Test
  void aNewReplicaLeadsWhenRaftHasAddedIt() {
    voters = List.of(1, 2, 3);
    balancer.tick();
    voters = List.of(); // a change is in progress
    balancer.tick();
    assertThat(transfers).isEmpty();

    voters = List.of(1, 2, 3, 4);
    balancer.tick();
    assertThat(transfers).containsExactly(4);
  }

  @Test
  void aNodeThatLosesItsReplicaTriesAgainEveryTenSeconds() {
    refuses = true;
    for (int tick = 0; tick < 41; tick++) {
      balancer.tick();
    }
    assertThat(transfers).hasSize(5);
  }

  @Test
  void aReplicaThatIsBehindDoesNotLead() {
    newLeadersIndex = 0;
    balancer.tick();
    assertThat(transfers).isEmpty();
  }

  @Test
  void aReplicaThatStandsStillDoesNotLeadHoweverCloseItIs() {
    members = List.of(4, 1, 2);
    newLeadersIndex = COMMIT_INDEX - 1;
    tick(20, 0);
    assertThat(transfers).isEmpty();

    newLeadersIndex = COMMIT_INDEX;
    tick(1, 0);
    assertThat(transfers).containsExactly(4);
  }

  @Test
  void aNodeThatWasNeverSickGetsItsBusyShardAfterTenSeconds() {
    members = List.of(4, 1, 2);
    tick(9, 100);
    assertThat(transfers).isEmpty();
    tick(1, 100);
    assertThat(transfers).containsExactly(4);
  }

  @Test
  void aSickNodeGetsNothingUntilItsProbationIsOver() {
    members = List.of(4, 1, 2);
    reports.put(4, SICK);
    tick(400, 0);
    reports.put(4, new FitnessReport(Set.of(), Set.of(), Set.of(), true));
    tick(400, 0);
    assertThat(transfers).isEmpty();

    reports.clear();
    tick(1, 0);
    assertThat(transfers).containsExactly(4);
  }

  @Test
  void aNodeThatLosesItsReplicaPassesOverASickNode() {
    reports.put(4, SICK);
    balancer.tick();
    assertThat(transfers).containsExactly(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aBusyShardStaysForFiveMinutesWhileEitherNodeIsUnderStrain(int strained) {
    members = List.of(4, 1, 2);
    reports.put(strained, FitnessReport.FIT.withStrains(Set.of(Ailment.PAUSES)));
    tick(299, 1);
    assertThat(transfers).isEmpty();
    tick(1, 1);
    assertThat(transfers).containsExactly(4);

    newLeadersIndex = commitIndex;
    tick(10, 0); // an idle one does not
    assertThat(transfers).containsExactly(4, 4);
  }

  @Test
  void aNodeThatKeepsLosingItsShardWaitsLongerEachTime() {
    members = List.of(4, 1, 2);
    List<Integer> waits = new ArrayList<>();
    for (int round = 0; round < 8; round++) {
      waits.add(handOverFor(5));
    }
    assertThat(waits).containsExactly(10, 20, 40, 80, 160, 320, 600, 600);

    handOverFor(200);
    assertThat(handOverFor(5)).isEqualTo(10);
  }

  @Test
  void aFailedTransferAndARelapseDoubleTheSameWait() {
    members = List.of(4, 1, 2);
    refuses = true;
    tick(10, 0);
    refuses = false;
    assertThat(handOverFor(5)).isEqualTo(20);
    assertThat(handOverFor(5)).isEqualTo(40);
  }

  @Test
  void aNodeThatIsRestartedAgainAndAgainWaitsNoLonger() {
    members = List.of(4, 1, 2);
    for (int start = 1; start < 5; start++) {
      tick(1, 0); // it is gone
      reports.put(4, FitnessReport.FIT.withIncarnation(start));
      assertThat(1 + handOverFor(5)).isEqualTo(10);
    }
  }

  @Test
  void aNodeThatHasLostItsShardMustBeSteadyForLongerEachTime() {
    members = List.of(4, 1, 2);
    leader = 4;
    tick(1, 0);
    leader = 1;
    for (long requiredMs : List.of(30_000, 60_000, 120_000)) {
      transfers.clear();
      reports.put(4, FitnessReport.FIT.withSteadyMs(requiredMs - 1));
      tick(1_000, 0);
      assertThat(transfers).isEmpty();
      reports.put(4, FitnessReport.FIT.withSteadyMs(requiredMs));
      assertThat(handOverFor(5)).isEqualTo(1);
    }

    reports.put(4, FitnessReport.FIT.withIncarnation(1).withSteadyMs(0));
    assertThat(handOverFor(5)).as("after a restart").isEqualTo(10);
  }

  @Test
  void pausesThatBothNodesHaveKeepABusyShardForFiveMinutes() {
    members = List.of(4, 1, 2);
    handOverFor(200);
    transfers.clear();
    reports.put(1, FitnessReport.FIT.withSteadyMs(0));
    reports.put(4, FitnessReport.FIT.withSteadyMs(0));
    tick(299, 1);
    assertThat(transfers).isEmpty();
    tick(1, 1);
    assertThat(transfers).containsExactly(4);
  }

  /** Returns the ticks until the transfer. Node 4 then loses the shard after some ticks. */
  private int handOverFor(int ledTicks) {
    transfers.clear();
    int ticks = 0;
    for (; transfers.isEmpty() && ticks < 1_000; ticks++) {
      balancer.tick();
    }
    leader = 4;
    tick(ledTicks, 0);
    leader = 1;
    return ticks;
  }

  /** Under load, node 4 is one entry behind. */
  private void tick(int ticks, int entriesEach) {
    for (int tick = 0; tick < ticks; tick++) {
      commitIndex += entriesEach;
      if (entriesEach > 0) {
        newLeadersIndex = commitIndex - 1;
      }
      balancer.tick();
    }
  }

  private ClusterStatus.Replica replica(int node, long index) {
    return new ClusterStatus.Replica(node, "", 1, COMMIT_INDEX, index, voters, List.of());
  }

  private static ClusterStatus.Node node(int id) {
    return new ClusterStatus.Node(
        id, "127.0.0.1", id, Membership.State.ACTIVE, true, Release.THIS, List.of());
  }
}
