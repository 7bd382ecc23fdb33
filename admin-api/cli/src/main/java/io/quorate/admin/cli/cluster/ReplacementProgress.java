package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.v1.Copy;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.NodeState;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Tells from the status of a cluster how far the replacement of a node has come. Pure. */
final class ReplacementProgress {

  /** A copy begins by comparing files, and its rate says nothing then. */
  private static final long LEAST_RATE = 1 << 20;

  private ReplacementProgress() {}

  /** Returns whether a successor has joined, so that the command has only to follow the rest. */
  static boolean hasSuccessor(GetStatusResponse status, int number) {
    Node node = find(status, number);
    return node != null
        && (node.getState() == NodeState.NODE_STATE_LEAVING
            || (node.getState() == NodeState.NODE_STATE_FILLING && node.getReachable()));
  }

  /**
   * Returns what the replacement waits for; null if it has ended.
   *
   * @see #describeEnd
   */
  static @Nullable String findObstacle(GetStatusResponse status, int number) {
    Node node = find(status, number);
    if (node == null) {
      return null;
    }
    return switch (node.getState()) {
      case NODE_STATE_REPLACING -> describeWait(node);
      case NODE_STATE_FILLING ->
          node.getReachable()
              ? "the new node %d receives its data: %s".formatted(number, describeCopies(status))
              : "waiting for the new node %d at %s:%d, which does not answer"
                  .formatted(number, node.getHost(), node.getRaftPort());
      case NODE_STATE_LEAVING ->
          "the replicas of node %d move: %s".formatted(number, describeCopies(status));
      default -> null;
    };
  }

  static String describeEnd(GetStatusResponse status, int number) {
    return "node %d %s; %s"
        .formatted(
            number,
            find(status, number) == null ? "was replaced and removed" : "is active",
            ClusterCommand.spare(status.getNodesToLose()));
  }

  private static String describeWait(Node node) {
    String start = "start the new server with an empty data directory";
    if (!node.getReachable()) {
      return "waiting for the successor of node %d: %s, and with the old configuration file or with cluster.join"
          .formatted(node.getId(), start);
    }
    // A command that is repeated after the end of a replacement has begun another one.
    return "waiting for the successor of node %d, which runs. If that is the new server already, run 'quorate node resume %1$d'. Otherwise %s and with cluster.join%s"
        .formatted(
            node.getId(),
            start,
            node.getMayStop() && node.getLeadsCount() == 0
                ? ". To use the old configuration file instead, stop the old node now"
                : ". Do not stop the old node yet");
  }

  private static String describeCopies(GetStatusResponse status) {
    int replicas = status.getReplicasToCopy();
    if (replicas == 0) {
      // Only the replicas of reachable nodes are counted.
      return status.getCopiesList().stream()
          .map(Copy::getWaits)
          .filter(reason -> !reason.isEmpty())
          .findFirst()
          .map(reason -> "the copy waits, since " + reason)
          .orElse("no copy is under way");
    }
    long rate = status.getCopiesList().stream().mapToLong(Copy::getBytesPerSecond).sum();
    return "%d %s and %d MiB remain%s"
        .formatted(
            replicas,
            replicas == 1 ? "replica" : "replicas",
            status.getBytesToCopy() >> 20,
            rate < LEAST_RATE
                ? ""
                : ", about %s at %d MiB/s"
                    .formatted(
                        Durations.text(Duration.ofSeconds(1 + status.getBytesToCopy() / rate)),
                        rate >> 20));
  }

  private static @Nullable Node find(GetStatusResponse status, int number) {
    return status.getNodesList().stream()
        .filter(node -> node.getId() == number)
        .findFirst()
        .orElse(null);
  }
}
