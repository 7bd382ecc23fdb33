package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.admin.Problem.Kind;
import java.util.EnumSet;
import java.util.Set;

/** Problems for readers without a login, who must not learn the names that users have chosen. */
public final class NamelessProblems {

  /**
   * The texts of these kinds speak only of nodes, shards and threads. The text of any other kind,
   * also of a new one, may name a queue, a bridge or a client.
   */
  private static final Set<Kind> HARMLESS =
      EnumSet.of(
          Kind.NODE_UNREACHABLE,
          Kind.NODE_RELAYED,
          Kind.NODE_REFUSED,
          Kind.NODE_MISSING,
          Kind.KEY_CHANGING,
          Kind.DISK_HANGS,
          Kind.EVENT_LOOP_STALLS,
          Kind.NODE_PAUSES,
          Kind.THREAD_STUCK,
          Kind.OPERATIONS_UNANSWERED,
          Kind.MESSAGES_IN_TRASH,
          Kind.DISK_FILLING,
          Kind.LOW_DISK,
          Kind.LOW_MEMORY,
          Kind.NO_SPARE_REPLICA,
          Kind.REPLICAS_MISSING,
          Kind.SLOW_CLUSTER,
          Kind.NO_LEADER,
          Kind.MEMORY_BUDGET_USED_UP,
          Kind.REPLICA_CATCHING_UP,
          Kind.LEVEL_TOO_LOW,
          Kind.NOT_FOUNDED,
          Kind.RECOVERY_WAITS,
          Kind.NEWER_DATA,
          Kind.NODE_DRAINED,
          Kind.CERTIFICATE_ENDS);

  private NamelessProblems() {}

  /** The problem itself, or one whose text has only its kind and its place. */
  public static Problem of(Problem problem) {
    if (HARMLESS.contains(problem.kind())) {
      return problem;
    }
    Integer node = problem.node();
    Integer group = problem.group();
    String text =
        "%s%s has the problem %s, which 'quorate cluster status' describes"
            .formatted(
                group == null ? "" : ClusterStatus.Group.name(group) + " of ",
                node == null ? "the cluster" : "node " + node,
                problem.kind().label());
    return new Problem(problem.kind(), node, group, text, problem.isFailure());
  }
}
