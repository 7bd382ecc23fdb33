package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.QueueSettings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Ends consumers that keep a message for too long ({@code x-consumer-timeout}). */
final class ConsumerTimeout {

  /** How often messages are checked in the time that a consumer may keep them. */
  private static final int TIMEOUT_CHECKS = 10;

  private static final long MIN_TIMEOUT_CHECK_MS = 10;

  private final FifoLeader queue;
  private boolean isScheduled;

  ConsumerTimeout(FifoLeader queue) {
    this.queue = queue;
  }

  void schedule() {
    long timeout = queue.settings().consumerTimeout();
    if (!isScheduled && timeout != QueueSettings.UNLIMITED && queue.unacked.count() > 0) {
      isScheduled = true;
      queue.leaders.schedule(
          queue,
          this::checkTimeouts,
          Math.max(
              MIN_TIMEOUT_CHECK_MS, Math.min(QueueRules.MAX_DELAY_MS, timeout / TIMEOUT_CHECKS)));
    }
  }

  private void checkTimeouts() {
    isScheduled = false;
    long timeout = queue.settings().consumerTimeout();
    if (!queue.isDeleted() && timeout != QueueSettings.UNLIMITED) {
      endOverdueConsumers(queue.context.nanoTime() - TimeUnit.MILLISECONDS.toNanos(timeout));
      schedule();
    }
  }

  /** Ends the consumers that have kept a message since before a time. */
  private void endOverdueConsumers(long nanoTime) {
    Set<Consumer> overdue = new HashSet<>();
    List<Long> gotten = new ArrayList<>(); // the gets of a node are one consumer
    queue.unacked.forEach(
        (position, message) -> {
          if (message.autoAcked() == null && message.sinceNanos() - nanoTime < 0) {
            if (message.consumer().isForGets()) {
              gotten.add(position);
            } else {
              overdue.add(message.consumer());
            }
          }
        });
    queue.releases().requeue(gotten);
    queue.subscriptions().end(overdue);
    if (queue.leaders.consumersKnown()) {
      queue.deletion().closeIfAbandoned();
    }
  }
}
