package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.ArrayList;
import java.util.List;

/**
 * Whether the level of a cluster can rise. See {@link Release}.
 *
 * @param from the present level
 * @param to the next one; {@code from} if no node supports a higher one
 * @param obstacles one clause for each node that does not support {@code to}, or is unreachable
 */
public record Upgrade(int from, int to, List<String> obstacles) {

  public Upgrade {
    obstacles = List.copyOf(obstacles);
  }

  public static Upgrade of(Membership current, List<ClusterStatus.Node> nodes) {
    return of(current.level(), nodes);
  }

  /**
   * @param level of the cluster
   * @param nodes all that take part
   */
  public static Upgrade of(int level, List<ClusterStatus.Node> nodes) {
    List<String> obstacles = new ArrayList<>();
    int lowest = Integer.MAX_VALUE;
    int highest = level;
    for (ClusterStatus.Node node : nodes) {
      Release release = node.release();
      if (release == null) {
        if (level >= Release.LOWEST_SERVED_LEVEL || isMissing(node)) {
          obstacles.add("node " + node.id() + " is unreachable");
        }
        continue;
      }
      if (release.maxLevel() <= level) {
        obstacles.add("node " + node.id() + " runs " + release);
      }
      lowest = Math.min(lowest, release.maxLevel());
      highest = Math.max(highest, release.maxLevel());
    }
    if (highest == level) {
      return new Upgrade(level, level, List.of());
    }
    return new Upgrade(level, obstacles.isEmpty() ? lowest : level + 1, obstacles);
  }

  /**
   * Whether a level that is too low to serve waits for an unreachable node. It does not wait for
   * one that leaves, because a removal needs the leaders of the shards, which wait for the level.
   */
  public static boolean isMissing(ClusterStatus.Node node) {
    return node.release() == null && node.state() != Membership.State.LEAVING;
  }

  /** Whether some node supports a higher level. */
  public boolean isPending() {
    return to > from;
  }

  /** Whether all nodes do. */
  public boolean isPossible() {
    return isPending() && obstacles.isEmpty();
  }
}
