package io.quorate.admin.service;

import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Says in words why the messages of a queue stay there, or why it does not keep them. */
public final class QueueProblem {

  /** A consumer may work for so long before it acks a message. */
  private static final long SLOW_MS = TimeUnit.SECONDS.toMillis(60);

  /** The same while other messages wait and none is acknowledged. */
  private static final long IDLE_MS = TimeUnit.SECONDS.toMillis(20);

  /** A shorter queue may grow for a while. */
  private static final int LONG_QUEUE = 1_000;

  private QueueProblem() {}

  /** Some sentences; empty without a problem. */
  public static String of(Figures queue, QueueSettings settings) {
    QueueStats stats = queue.stats();
    if (stats == null) {
      return "It cannot be used: " + queue.problem() + ".";
    } else if (!queue.queue().queueType().givesMessagesUp()) {
      return ""; // its messages are meant to stay
    }
    List<String> problems = new ArrayList<>();
    String waiting = stats.ready() > 0 ? " %s.".formatted(waiting(stats.ready())) : "";
    if (stats.isPaused()) {
      problems.add("The queue is paused, and delivers nothing." + waiting);
    } else if (stats.ready() > 0 && stats.consumers() == 0) {
      problems.add("No consumer reads the queue." + waiting);
    } else if (stats.isAtUnackedLimit()) {
      problems.add(
          "Consumers get no more messages, since the shard has no memory for more unacknowledged"
              + " ones: acknowledge messages, or give the nodes a larger heap."
              + waiting);
    } else if (requeuesAll(stats)) {
      problems.add(
          "The consumers requeue what they get: %s are requeued, %s acknowledged.%s"
              .formatted(
                  perSecond(stats.requeued()), perSecond(stats.acked().perSecond()), waiting));
    } else if (isStuck(stats)) {
      problems.add(
          "A consumer has not acknowledged a message for at least %s.%s"
              .formatted(duration(stats.idleMs()), waiting));
    } else if (stats.messages() > LONG_QUEUE && stats.messagesPerSecond() > 1) {
      problems.add(
          "Publishers are faster than consumers: %s in, %s acknowledged."
              .formatted(
                  perSecond(stats.published().perSecond()), perSecond(stats.acked().perSecond())));
    }
    QueueStats.Dropped.Rates drops = stats.dropped().perSecond();
    String fate = settings.deadLetterExchange() == null ? "are dropped" : "become dead letters";
    if (drops.overDeliveryLimit() > 0) {
      problems.add(
          "Consumers fail: %s reach the delivery limit of %d and %s."
              .formatted(perSecond(drops.overDeliveryLimit()), settings.deliveryLimit(), fate));
    }
    if (drops.overLength() > 0) {
      problems.add(
          "The queue is full: %s %s, the oldest first."
              .formatted(perSecond(drops.overLength()), fate));
    } else if (stats.refusing()) {
      problems.add("The queue is full and refuses new messages.");
    }
    return String.join(" ", problems);
  }

  private static boolean requeuesAll(QueueStats stats) {
    return stats.requeued() >= 1 && stats.requeued() > 10 * stats.acked().perSecond();
  }

  private static boolean isStuck(QueueStats stats) {
    boolean isIdle = stats.ready() > 0 && stats.acked().perSecond() == 0;
    return stats.idleMs() >= (isIdle ? IDLE_MS : SLOW_MS);
  }

  private static String waiting(long messages) {
    return messages == 1
        ? "1 message waits"
        : String.format(Locale.ROOT, "%,d messages wait", messages);
  }

  private static String perSecond(double messages) {
    return String.format(
        Locale.ROOT, messages > 0 && messages < 10 ? "%.1f/s" : "%,.0f/s", messages);
  }

  private static String duration(long ms) {
    long seconds = ms / 1000;
    return seconds < 120
        ? seconds + " s"
        : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
  }
}
