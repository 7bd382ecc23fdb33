package io.quorate.raftqueue.queue.leader.delays;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RetryPauses;
import io.quorate.raftqueue.queue.leader.messages.Attempts;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.leader.turns.Slices;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the delays of requeued messages when their queue's retry delay is shortened or removed.
 * A longer delay applies from the next requeue on, since a message may be ready already.
 */
public final class RetryDelays {
  /** How many chunks one turn of the queue searches. */
  private static final int MAX_CHUNKS = 64;

  private final QueueContext queue;
  private final Runnable touch;

  /** The chunks that may have a message which waits for too long, by their first positions. */
  private final TreeSet<Long> unchecked = new TreeSet<>();

  /** The settings that all other chunks keep. A new leader does not know them. */
  private @Nullable QueueSettings checked;

  public RetryDelays(QueueContext queue) {
    this.queue = queue;
    this.touch = queue::touch;
  }

  /** The settings may have changed since the requeue was decided. */
  public void onRequeued(QueueMessages messages, long position) {
    if (shorterTime(messages, position, queue.settings()) != 0) {
      unchecked.add(messages.chunkOf(position));
    }
    noticeSettings(messages);
  }

  public void shorten(QueueMessages messages, Turn turn, Slices slices) {
    noticeSettings(messages);
    if (unchecked.isEmpty() || !turn.requireLease()) {
      return;
    }
    for (int left = MAX_CHUNKS; left > 0 && !unchecked.isEmpty() && slices.hasRoom(); left--) {
      long chunk = unchecked.first();
      unchecked.remove(chunk);
      shorten(messages, chunk, turn.settings());
    }
    if (!unchecked.isEmpty() && slices.hasRoom()) {
      queue.schedule(touch, 1);
    } else if (!unchecked.isEmpty()) {
      slices.await(touch);
    }
  }

  private void shorten(QueueMessages messages, long chunk, QueueSettings settings) {
    DeliveredMessages.Builder shorter = DeliveredMessages.newBuilder();
    messages.forEachValue(
        chunk,
        Column.RETRY_FROM,
        (position, fromMs) -> {
          long readyAtMs = shorterTime(messages, position, settings);
          if (readyAtMs != 0) {
            shorter.addPositions(position).addReadyAtMs(readyAtMs);
          }
        });
    if (shorter.getPositionsCount() > 0) {
      queue.proposeShorterDelays(shorter);
    }
  }

  private void noticeSettings(QueueMessages messages) {
    QueueSettings settings = queue.settings();
    if (!Objects.equals(settings, checked)) {
      for (long chunk : messages.chunksWith(Column.RETRY_FROM)) {
        unchecked.add(chunk);
      }
    }
    checked = settings;
  }

  /** When a message should be ready; 0 unless it waits for a later time. */
  private long shorterTime(QueueMessages messages, long position, QueueSettings settings) {
    long fromMs = messages.value(Column.RETRY_FROM, position);
    if (fromMs == 0) {
      return 0;
    }
    long readyAtMs = messages.value(Column.READY_AT, position);
    int attempts = Attempts.used(messages, position, settings);
    RetryPauses pauses = settings.retryPauses();
    long number = pauses.numberOf(attempts, messages.deliveryCount(position));
    long delayMs = pauses.lengthMs(number, queue.id(), position);
    long nowMs = queue.clusterTimeMs();
    long shorterMs = fromMs + delayMs;
    if (shorterMs > nowMs) {
      // After the clock was set back, a time in the future can count as passed.
      shorterMs = Math.max(shorterMs, queue.messages().releasedUpToMs() + 1);
    }
    return shorterMs < readyAtMs && readyAtMs > nowMs ? shorterMs : 0;
  }
}
