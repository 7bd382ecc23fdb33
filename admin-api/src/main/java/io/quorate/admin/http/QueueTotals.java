package io.quorate.admin.http;

import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Optional;

/**
 * The messages and consumers of several queues together. A sum is empty if one of its queues has no
 * statistics, because a script would take a smaller number for the truth.
 *
 * @param all messages, with their change per second, as {@code ready} and {@code unacked}
 * @param backlog the ready messages outside streams, which keep their messages when they are read
 */
record QueueTotals(
    QueueStats.Traffic all,
    QueueStats.Traffic ready,
    QueueStats.Traffic unacked,
    QueueStats.Traffic backlog,
    long consumers) {

  /** The name of {@link #backlog} in the API and in the history. */
  static final String BACKLOG = "messages_ready_without_streams";

  static final Optional<QueueTotals> OF_NO_QUEUE = Optional.of(of(QueueStats.EMPTY));

  static QueueTotals of(QueueStats stats) {
    return of(
        stats,
        new QueueStats.Traffic(stats.ready() - stats.readyInStreams(), stats.readyPerSecond()));
  }

  private static QueueTotals of(QueueStats stats, QueueStats.Traffic backlog) {
    return new QueueTotals(
        new QueueStats.Traffic(stats.messages(), stats.messagesPerSecond()),
        new QueueStats.Traffic(stats.ready(), stats.readyPerSecond()),
        new QueueStats.Traffic(stats.unacked(), stats.unackedPerSecond()),
        backlog,
        stats.consumers());
  }

  static Optional<QueueTotals> of(QueueStatsCollector.Figures queue) {
    return Optional.ofNullable(queue.stats())
        .map(stats -> queue.queue().isStream() ? of(stats, QueueStats.Traffic.NONE) : of(stats));
  }

  static Optional<QueueTotals> of(List<QueueStatsCollector.Figures> queues) {
    return queues.stream().map(QueueTotals::of).reduce(OF_NO_QUEUE, QueueTotals::sum);
  }

  static Optional<QueueTotals> sum(Optional<QueueTotals> some, Optional<QueueTotals> others) {
    return some.flatMap(known -> others.map(known::plus));
  }

  private QueueTotals plus(QueueTotals other) {
    return new QueueTotals(
        all.plus(other.all),
        ready.plus(other.ready),
        unacked.plus(other.unacked),
        backlog.plus(other.backlog),
        consumers + other.consumers);
  }
}
