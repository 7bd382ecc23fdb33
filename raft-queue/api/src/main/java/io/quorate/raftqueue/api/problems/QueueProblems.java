package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.stats.Lateness;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.Trash;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the problems of queues. It keeps the dead-letter routes of a virtual host for a moment,
 * because finding them means reading all its queues. Thread-safe.
 */
public final class QueueProblems {
  private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Catalog catalog;
  private final Trash trash;

  /** The names of the queues that get dead letters, by virtual host. Guarded by this. */
  private final Map<String, Set<String>> deadLetterQueues = new HashMap<>();

  private long readNanos = System.nanoTime();

  public QueueProblems(Catalog catalog, Trash trash) {
    this.catalog = catalog;
    this.trash = trash;
  }

  /**
   * Returns the problems of a queue.
   *
   * @param stats null if its leader has not replied
   * @param whyNoStats the reason for that
   */
  public List<QueueProblem> of(
      QueueDefinition queue, @Nullable QueueStats stats, String whyNoStats) {
    Stream<QueueProblem> inTrash =
        trash.unaskedOf(queue).stream()
            .map(
                one ->
                    new QueueProblem(QueueProblem.Kind.IN_TRASH, one.describe("the queue") + "."));
    return Stream.concat(ofLeader(queue, stats, whyNoStats).stream(), inTrash).toList();
  }

  private List<QueueProblem> ofLeader(
      QueueDefinition queue, @Nullable QueueStats stats, String whyNoStats) {
    if (stats == null) {
      String text = "It cannot be used: " + whyNoStats + ".";
      return List.of(new QueueProblem(QueueProblem.Kind.UNAVAILABLE, text));
    } else if (!queue.queueType().givesMessagesUp()) {
      return List.of(); // its messages are meant to stay
    }
    return new QueueRules(
            stats,
            catalog.settings(queue),
            () -> intendedSettings(catalog, queue),
            () -> getsDeadLetters(queue),
            () -> trash.whyNotKept(queue) == null)
        .problems();
  }

  /** A clause for each kind of work that is a problem of a queue with this lateness. */
  public static List<String> nameLateWork(Lateness lateness) {
    return Stream.concat(
            LateWork.of(lateness).stream().map(work -> work.clause),
            Stream.ofNullable(
                lateness.areLettersHeldUp() ? "no queue takes its dead letters" : null))
        .toList();
  }

  /** The settings that a queue would have without its operator policy. */
  public static QueueSettings intendedSettings(Catalog catalog, QueueDefinition queue) {
    PolicyDefinition policy = catalog.policy(queue, false);
    return QueueSettings.of(
        queue.arguments(), policy == null ? Map.of() : policy.settings(), Map.of());
  }

  private synchronized boolean getsDeadLetters(QueueDefinition queue) {
    if (System.nanoTime() - readNanos > KEEP_NANOS) {
      deadLetterQueues.clear();
      readNanos = System.nanoTime();
    }
    return deadLetterQueues
        .computeIfAbsent(queue.vhost(), vhost -> DeadLetterQueues.find(catalog, vhost))
        .contains(queue.name());
  }
}
