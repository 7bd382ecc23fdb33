package io.quorate.raftqueue.api.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.cluster.Membership;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** One shard is to be on the nodes 1, 2 and 3, which all run unless a test says otherwise. */
class RedundancyTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  private List<Integer> voters = ALL;
  private final Set<Integer> down = new HashSet<>();
  private final Set<Integer> empty = new HashSet<>();
  private final Set<Integer> sittingOut = new HashSet<>();
  private final List<Problem> problems = new ArrayList<>();

  private final ClusterStatus status =
      (ClusterStatus)
          Proxy.newProxyInstance(
              ClusterStatus.class.getClassLoader(),
              new Class<?>[] {ClusterStatus.class},
              (proxy, method, arguments) ->
                  switch (method.getName()) {
                    case "nodes" -> ALL.stream().map(this::node).toList();
                    case "groups" -> List.of(new ClusterStatus.Group(0, 1, "NONE", 0, 0, 0, ALL));
                    case "voters" -> voters;
                    case "hasData" -> !empty.contains((Integer) arguments[0]);
                    case "isSittingOut" -> sittingOut.contains((Integer) arguments[0]);
                    case "problems" -> problems;
                    default -> throw new UnsupportedOperationException(method.getName());
                  });

  private ClusterStatus.Node node(int id) {
    return new ClusterStatus.Node(
        id, "host", id, Membership.State.ACTIVE, !down.contains(id), null, List.of());
  }

  private List<Integer> findStoppable() {
    return ALL.stream().filter(node -> Redundancy.of(status).needing(node).isEmpty()).toList();
  }

  @Test
  void anyOneOfThreeVotersWithTheDataMayFail() {
    assertThat(Redundancy.of(status).nodesToLose()).isOne();
    assertThat(findStoppable()).isEqualTo(ALL);
  }

  @Test
  void onlyTheVoterThatCannotHelpMayStop() {
    for (Set<Integer> cause : List.of(down, empty, sittingOut)) {
      cause.add(3);
      assertThat(Redundancy.of(status).nodesToLose()).isZero();
      assertThat(findStoppable()).containsExactly(3);
      cause.clear();
    }
    problems.add(Problem.failure(Problem.Kind.REPLICA_FAILED, 3, 1, "of another shard"));
    assertThat(findStoppable()).isEqualTo(ALL);
    problems.add(Problem.failure(Problem.Kind.REPLICA_FAILED, 3, 0, "of this shard"));
    assertThat(findStoppable()).containsExactly(3);
  }

  /** So it is after a restore, while the other nodes get their replicas. */
  @Test
  void nodesThatAreOnlyMeantToVoteAreNoSpare() {
    voters = List.of(1);
    assertThat(Redundancy.of(status).nodesToLose()).isZero();
    assertThat(findStoppable()).containsExactly(2, 3);

    voters = List.of(); // They change.
    assertThat(Redundancy.of(status).nodesToLose()).isZero();
    assertThat(findStoppable()).isEmpty();
  }

  @Test
  void replicasAreMissingAgainstTheSettingOnceThereWasASecondNode() {
    Membership one = Membership.NONE.with(new Membership.Node(1, "a", 1, "")).with(0, List.of(1));
    Membership two = one.with(new Membership.Node(2, "b", 1, ""));
    assertThat(Redundancy.findMissingReplicas(status, two, 3)).isEmpty();

    voters = List.of(1, 2);
    assertThat(Redundancy.findMissingReplicas(status, two, 3))
        .map(Problem::text)
        .containsExactly(
            "1 of 1 shards has fewer than the 3 replicas that the setting replication asks for:"
                + " add a node");

    voters = List.of(1);
    assertThat(Redundancy.findMissingReplicas(status, one, 3)).isEmpty();
    assertThat(Redundancy.findMissingReplicas(status, two, 1)).isEmpty();
  }
}
