package io.quorate.raftqueue.api.admin;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A fault of the cluster that has a name. The status, the health checks, the metrics and the
 * console all show the same ones.
 *
 * @param node the node that has the fault; null if no single node has it
 * @param group the number of the shard that has it, or -1 for the catalog; null if no single group
 *     has it
 * @param text a sentence for the operator that names the node and the group, without a full stop
 * @param isFailure whether it fails a health check. Otherwise it is only information, which changes
 *     no exit code and no HTTP status: a cluster that is merely busy has such problems.
 */
public record Problem(
    Kind kind, @Nullable Integer node, @Nullable Integer group, String text, boolean isFailure) {

  /** The {@link #label} of a kind is part of the metrics and of the API. */
  public enum Kind {
    NODE_UNREACHABLE,
    NODE_RELAYED,
    NODE_REFUSED,
    NODE_MISSING,
    KEY_CHANGING,
    DISK_HANGS,
    EVENT_LOOP_STALLS,
    NODE_PAUSES,
    THREAD_STUCK,
    OPERATIONS_UNANSWERED,
    QUEUE_STUCK,
    LOGINS_UNANSWERED,
    BRIDGE_FAILED,
    STREAM_CONSUMER_STUCK,
    DISK_FILLING,
    LOW_DISK,
    LOW_MEMORY,
    NO_SPARE_REPLICA,
    REPLICAS_MISSING,
    SLOW_CLUSTER,
    NO_LEADER,
    SHARD_OVER_BUDGET,
    MEMORY_BUDGET_USED_UP,
    REPLICA_FAILED,
    REPLICA_DIFFERS,
    REPLICAS_DISAGREE,
    REPLICA_REBUILT,
    REPLICA_CATCHING_UP,
    OPERATION_FAILED,
    QUEUE_QUARANTINED,
    LEVEL_TOO_LOW,
    NOT_FOUNDED,
    RECOVERY_WAITS,
    NEWER_DATA;

    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** A mechanism that finds problems. */
  @FunctionalInterface
  public interface Source {

    /**
     * What this node has found itself, and what still holds. The other nodes are told. It is called
     * on any thread, several times a second, and must not block.
     */
    List<Problem> problems();
  }

  /** A problem that fails a health check. */
  public static Problem failure(
      Kind kind, @Nullable Integer node, @Nullable Integer group, String text) {
    return new Problem(kind, node, group, text, true);
  }

  /** A problem that is only information. */
  public static Problem notice(
      Kind kind, @Nullable Integer node, @Nullable Integer group, String text) {
    return new Problem(kind, node, group, text, false);
  }
}
