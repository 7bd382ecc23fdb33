package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.cluster.Membership;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which nodes may fail or stop. Only voters that have the data count. The status, the
 * health checks, the metrics and the commands that change nodes all ask here. Immutable.
 */
public record Redundancy(List<Quorum> groups) {

  private static final Set<Problem.Kind> REPLICA_IS_OUT =
      Set.of(
          Problem.Kind.REPLICA_FAILED,
          Problem.Kind.REPLICA_DIFFERS,
          Problem.Kind.REPLICA_CATCHING_UP);

  /**
   * The majority of one Raft group.
   *
   * @param voters the nodes that vote in the group
   * @param holders those of them that could be in a majority now. There are none while the voters
   *     change, because the majority is unknown then
   */
  public record Quorum(int group, List<Integer> voters, List<Integer> holders) {

    /** Returns how many more replicas may fail until the group has no majority. */
    public int spare() {
      return countSpare(holders.size(), voters.size());
    }

    /** Returns whether the voters that have the data are a majority. */
    public boolean hasMajority() {
      return isMajority(voters, holders::contains);
    }

    /** Returns whether the group can spare a voter when all of them work. */
    public boolean canEverSpare() {
      return countSpare(voters.size(), voters.size()) > 0;
    }

    /** Returns whether a node votes in the group, and the other voters are no working majority. */
    public boolean needs(int node) {
      return voters.contains(node)
          && !isMajority(voters, other -> other != node && holders.contains(other));
    }
  }

  /** Returns whether the voters that pass a test are more than half of all. */
  public static boolean isMajority(List<Integer> voters, Predicate<Integer> counts) {
    return 2 * voters.stream().filter(counts).count() > voters.size();
  }

  /** Returns how many more voters may fail until those that work are no majority. */
  public static int countSpare(int working, int voters) {
    return Math.max(0, working - voters / 2 - 1);
  }

  /** Returns the redundancy of the cluster now. */
  public static Redundancy of(ClusterStatus status) {
    Set<Integer> reachable = findReachable(status);
    List<Problem> outages =
        status.problems().stream().filter(one -> REPLICA_IS_OUT.contains(one.kind())).toList();
    return new Redundancy(
        status.groups().stream()
            .map(
                group -> {
                  int id = group.id();
                  List<Integer> voters = status.voters(group);
                  return voters.isEmpty()
                      ? new Quorum(id, group.members(), List.of())
                      : quorum(
                          id,
                          voters,
                          node ->
                              reachable.contains(node)
                                  && status.hasData(node, id)
                                  && !status.isSittingOut(node, id)
                                  && outages.stream().noneMatch(one -> concerns(one, node, id)));
                })
            .toList());
  }

  /** Returns the redundancy when the reachable nodes have all their replicas of a membership. */
  public static Redundancy expected(Membership outcome, ClusterStatus status) {
    Predicate<Integer> isReachable = findReachable(status)::contains;
    List<Integer> staying = outcome.voters().stream().filter(outcome.members()::contains).toList();
    return new Redundancy(
        Stream.concat(
                Stream.of(quorum(-1, staying, isReachable)),
                outcome.shards().entrySet().stream()
                    .map(shard -> quorum(shard.getKey(), shard.getValue(), isReachable)))
            .toList());
  }

  /**
   * Returns a notice if shards have fewer voters than the setting {@code replication} asks for. A
   * cluster that has never had a second node is meant to have one replica.
   */
  public static List<Problem> findMissingReplicas(
      ClusterStatus status, Membership current, int replication) {
    if (current.version() == 0 || current.nodes().size() == 1) {
      return List.of();
    }
    long lacking =
        status.groups().stream()
            .filter(group -> group.id() >= 0)
            .map(status::voters)
            .filter(voters -> !voters.isEmpty() && voters.size() < replication)
            .count();
    if (lacking == 0) {
      return List.of();
    }
    int nodes = current.members().size();
    String text =
        "%d of %d shards %s fewer than the %d replicas that the setting replication asks for: %s"
            .formatted(
                lacking,
                current.shards().size(),
                lacking == 1 ? "has" : "have",
                replication,
                nodes < replication
                    ? "add "
                        + (replication - nodes == 1 ? "a node" : replication - nodes + " nodes")
                    : "further nodes have yet to get theirs");
    return List.of(Problem.notice(Problem.Kind.REPLICAS_MISSING, null, null, text));
  }

  private static Quorum quorum(int group, List<Integer> voters, Predicate<Integer> isHolder) {
    return new Quorum(group, voters, voters.stream().filter(isHolder).toList());
  }

  private static Set<Integer> findReachable(ClusterStatus status) {
    return status.nodes().stream()
        .filter(ClusterStatus.Node::reachable)
        .map(ClusterStatus.Node::id)
        .collect(Collectors.toSet());
  }

  private static boolean concerns(Problem problem, int node, int group) {
    return Objects.equals(problem.node(), node) && Objects.equals(problem.group(), group);
  }

  /** Returns how many more nodes may fail, whichever they are, until a group has no majority. */
  public int nodesToLose() {
    return groups.stream().mapToInt(Quorum::spare).min().orElse(0);
  }

  /** Returns the redundancy without nodes that may be gone at any moment. */
  public Redundancy without(Set<Integer> nodes) {
    return new Redundancy(
        groups.stream()
            .map(
                group ->
                    quorum(
                        group.group(),
                        group.voters(),
                        node -> group.holders().contains(node) && !nodes.contains(node)))
            .toList());
  }

  /** Returns the groups that have no majority if a node stops. */
  public List<Quorum> needing(int node) {
    return groups.stream().filter(group -> group.needs(node)).toList();
  }
}
