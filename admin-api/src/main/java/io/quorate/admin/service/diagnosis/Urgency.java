package io.quorate.admin.service.diagnosis;

import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.raftqueue.api.problems.QueueProblem;
import io.quorate.raftqueue.api.problems.QueueProblem.Kind;
import io.quorate.raftqueue.api.problems.QueueProblems;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How soon a queue with a problem needs a person. The severity decides first. Then a queue that
 * gets worse comes before one that rests, however long that one is.
 *
 * @param kind of its most severe problem, and among equal ones of the first, which is the cause
 * @param growth messages a second by which its backlog grows; 0 if it does not
 * @param isLosing whether it drops or refuses messages now, so that it gets worse without growing
 */
public record Urgency(Kind kind, long messages, double growth, boolean isLosing) {

  /** Rates are means of five seconds, so this is less than one message in a sample. */
  private static final double MIN_GROWTH = 0.1;

  /** Null without a problem. */
  static @Nullable Urgency of(List<QueueProblem> problems, @Nullable QueueStats stats) {
    List<Kind> kinds =
        problems.stream()
            .map(QueueProblem::kind)
            .sorted(Comparator.comparing(Kind::severity))
            .toList();
    if (kinds.isEmpty()) {
      return null;
    } else if (stats == null) {
      return new Urgency(kinds.get(0), 0, 0, false);
    }
    // Messages that are not due yet are no backlog.
    double growth = stats.messagesPerSecond() - Math.max(0, stats.waits().delayedPerSecond());
    return new Urgency(
        kinds.get(0),
        stats.messages(),
        growth >= MIN_GROWTH && stats.messages() > 0 ? growth : 0,
        kinds.contains(Kind.DROPPING) || kinds.contains(Kind.REFUSING));
  }

  /** As {@link #rank()}. A queue without a problem comes last. */
  public static double rankOf(Figures queue, QueueProblems rules) {
    Urgency urgency = of(queue.problems(rules), queue.stats());
    return urgency == null ? Integer.MAX_VALUE : urgency.rank();
  }

  boolean isWorsening() {
    return growth > 0 || isLosing;
  }

  /**
   * A number to sort by, which is lowest for the most urgent. Its fraction puts the fastest of the
   * worsening queues first, and the longest of the resting ones.
   */
  double rank() {
    int tier = 2 * kind.severity().ordinal() + (isWorsening() ? 0 : 1);
    return tier + 1 / (2 + (isWorsening() ? growth : messages));
  }
}
