package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.admin.Redundancy;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that have a replica of a Raft group, and the one recipe by which they change, in the
 * catalog as in a shard. Pure.
 *
 * <ol>
 *   <li>A new replica catches up as a listener, so no majority waits for its copy.
 *   <li>An unwanted dead voter leaves. Beside it, the successor would be needed for each majority.
 *   <li>The listener gets its vote.
 *   <li>An unwanted living voter leaves.
 * </ol>
 */
record Roles(List<Integer> voters, List<Integer> listeners) {

  static Roles ofVoters(List<Integer> voters) {
    return new Roles(voters, List.of());
  }

  /**
   * The roles after the next single change; null if none is possible now.
   *
   * @param leader is never removed: {@link LeaderBalancer} transfers its leadership first. 0 if it
   *     may have done so
   */
  @Nullable Roles stepTowards(Roles wanted, int leader, Predicate<Integer> isReachable) {
    if (!listeners.stream().allMatch(wanted::has)) {
      return new Roles(voters, listeners.stream().filter(wanted::has).toList());
    }
    Integer successor =
        wanted.voters.stream()
            .filter(node -> !voters.contains(node) && isReachable.test(node))
            .max(Comparator.comparing(listeners::contains))
            .orElse(null);
    Integer unwanted =
        voters.stream()
            .filter(node -> node != leader && !wanted.voters.contains(node))
            .min(Comparator.comparing(isReachable::test)) // Dead nodes come first.
            .orElse(null);
    if (successor != null) {
      if (!listeners.contains(successor)) {
        return withListener(successor);
      }
      // An even number of voters takes one more without a larger majority. So each successor
      // takes the place of only one dead voter.
      return unwanted != null && !isReachable.test(unwanted) && voters.size() % 2 == 1
          ? withoutVoter(unwanted, wanted)
          : new Roles(with(voters, successor), without(listeners, successor));
    }
    if (unwanted != null
        && voters.containsAll(wanted.voters)
        && Redundancy.isMajority(without(voters, unwanted), isReachable)) {
      return withoutVoter(unwanted, wanted);
    }
    return wanted.listeners.stream()
        .filter(node -> !has(node) && isReachable.test(node))
        .findFirst()
        .map(this::withListener)
        .orElse(null);
  }

  private boolean has(int node) {
    return voters.contains(node) || listeners.contains(node);
  }

  private Roles withListener(int node) {
    return new Roles(voters, with(listeners, node));
  }

  /** A voter that is to listen changes its role in one step, so its node never lacks the log. */
  private Roles withoutVoter(int node, Roles wanted) {
    return new Roles(without(voters, node), wanted.has(node) ? with(listeners, node) : listeners);
  }

  private static List<Integer> with(List<Integer> nodes, int added) {
    return Stream.concat(nodes.stream(), Stream.of(added)).toList();
  }

  private static List<Integer> without(List<Integer> nodes, int removed) {
    return nodes.stream().filter(node -> node != removed).toList();
  }
}
