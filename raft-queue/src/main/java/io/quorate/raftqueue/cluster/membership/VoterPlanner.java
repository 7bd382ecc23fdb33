package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.Node;
import io.quorate.raftqueue.api.cluster.Membership.State;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes vote in the catalog (decision 0099). Pure functions.
 *
 * @param leader of the catalog; it keeps its vote if the choice is otherwise even
 * @param fit nodes that can get a vote now
 * @param lost nodes that have been unreachable for so long that others get their votes
 */
record VoterPlanner(int leader, Set<Integer> fit, Set<Integer> lost) {

  /** Whether a node that joins now begins without a vote. */
  static boolean hasAllVoters(Membership current) {
    return current.voters().size() >= Membership.MAX_VOTERS;
  }

  /** Returns the membership with other voters, or null if they are right. */
  @Nullable Membership next(Membership current) {
    List<Integer> chosen = choose(current);
    return chosen.equals(current.voters()) ? null : current.withVoters(chosen);
  }

  /** The nodes that should vote, by number. A voter stays unless another node is better. */
  List<Integer> choose(Membership current) {
    // After a foundation or an upgrade all nodes vote, and the dead ones must not be those to stay.
    boolean hasSurplus = current.voters().size() > Membership.MAX_VOTERS;
    List<Node> candidates = new ArrayList<>(current.present());
    candidates.removeIf(
        node -> node.state() == State.STANDBY || (node.isListener() && !isUsable(node, false)));
    List<Node> chosen = new ArrayList<>();
    // In each comparison, false comes first.
    Comparator<Node> best =
        Comparator.<Node, Boolean>comparing(node -> !isUsable(node, hasSurplus))
            .thenComparing(node -> chosen.isEmpty() && node.state() != State.ACTIVE) // one can lead
            .thenComparingLong(node -> inZone(chosen, node))
            .thenComparing(Node::isListener)
            .thenComparing(node -> node.id() != leader)
            .thenComparingInt(Node::id);
    while (chosen.size() < Membership.MAX_VOTERS && !candidates.isEmpty()) {
      Node next = Collections.min(candidates, best);
      candidates.remove(next);
      chosen.add(next);
    }
    return chosen.stream().map(Node::id).sorted().toList();
  }

  /** A voter that is down for a restart keeps its vote. */
  private boolean isUsable(Node node, boolean hasSurplus) {
    return node.isMember()
        && !lost.contains(node.id())
        && (fit.contains(node.id()) || (!node.isListener() && !hasSurplus));
  }

  private static long inZone(List<Node> chosen, Node node) {
    return chosen.stream().filter(other -> other.zone().equals(node.zone())).count();
  }
}
