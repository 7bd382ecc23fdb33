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
    NODE_UNREACHABLE(Severity.DEGRADED),
    NODE_RELAYED(Severity.DEGRADED),
    NODE_REFUSED(Severity.DEGRADED),
    NODE_MISSING(Severity.DEGRADED),
    KEY_CHANGING(Severity.WARNING),
    DISK_HANGS(Severity.DEGRADED),
    EVENT_LOOP_STALLS(Severity.DEGRADED),
    NODE_PAUSES(Severity.DEGRADED),
    THREAD_STUCK(Severity.CRITICAL),
    OPERATIONS_UNANSWERED(Severity.CRITICAL),
    QUEUE_STUCK(Severity.CRITICAL),
    LOGINS_UNANSWERED(Severity.CRITICAL),
    BRIDGE_FAILED(Severity.WARNING),
    STREAM_CONSUMER_STUCK(Severity.WARNING),
    QUEUE_LATE(Severity.WARNING),
    MESSAGES_IN_TRASH(Severity.WARNING),
    RESTORE_HELD(Severity.WARNING),
    DISK_FILLING(Severity.WARNING),
    LOW_DISK(Severity.CRITICAL),
    LOW_MEMORY(Severity.CRITICAL),
    NO_SPARE_REPLICA(Severity.DEGRADED),
    REPLICAS_MISSING(Severity.DEGRADED),
    SLOW_CLUSTER(Severity.INFO),
    NO_LEADER(Severity.CRITICAL),
    SHARD_OVER_BUDGET(Severity.INFO),
    MEMORY_BUDGET_USED_UP(Severity.INFO),
    REPLICA_FAILED(Severity.CRITICAL),
    REPLICA_DIFFERS(Severity.CRITICAL),
    REPLICAS_DISAGREE(Severity.CRITICAL),
    REPLICA_REBUILT(Severity.CRITICAL),
    REPLICA_CATCHING_UP(Severity.DEGRADED),
    OPERATION_FAILED(Severity.CRITICAL),
    QUEUE_QUARANTINED(Severity.CRITICAL),
    LEVEL_TOO_LOW(Severity.CRITICAL),
    NOT_FOUNDED(Severity.CRITICAL),
    RECOVERY_WAITS(Severity.CRITICAL),
    NEWER_DATA(Severity.CRITICAL),
    NODE_DRAINED(Severity.WARNING),
    CERTIFICATE_ENDS(Severity.WARNING);

    private final Severity severity;

    Kind(Severity severity) {
      this.severity = severity;
    }

    /** The status, the console and the alerts all rank a problem by this. */
    public Severity severity() {
      return severity;
    }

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
