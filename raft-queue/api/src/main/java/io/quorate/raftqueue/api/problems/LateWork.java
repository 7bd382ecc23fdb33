package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.stats.Lateness;
import java.util.Arrays;
import java.util.List;

/** The kinds of work that the broker does for a queue by itself, and that can fall behind. */
enum LateWork {
  DUE_MESSAGES("due messages are late"),
  EXPIRY("expired messages are removed late"),
  DEAD_LETTERS("dead letters are forwarded late");

  /** A failover ends sooner, and so does a large batch of messages that are due together. */
  private static final long LATE_MS = 15_000;

  /** It has no figure, so that the status stays the same for as long as the problem lasts. */
  final String clause;

  LateWork(String clause) {
    this.clause = clause;
  }

  /** Dead letters that no target takes have a problem of their own, with another remedy. */
  static List<LateWork> of(Lateness lateness) {
    return Arrays.stream(values())
        .filter(work -> work.msIn(lateness) >= LATE_MS)
        .filter(work -> work != DEAD_LETTERS || !lateness.areLettersHeldUp())
        .toList();
  }

  long msIn(Lateness lateness) {
    return switch (this) {
      case DUE_MESSAGES -> lateness.dueMs();
      case EXPIRY -> lateness.expiredMs();
      case DEAD_LETTERS -> lateness.lettersMs();
    };
  }
}
