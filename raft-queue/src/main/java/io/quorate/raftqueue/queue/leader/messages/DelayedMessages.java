package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * The messages of one queue whose delay has not passed. It counts them, and lists only their
 * chunks.
 */
final class DelayedMessages {

  /** The clocks of the nodes differ a little, so a smaller step back is usual. */
  private static final long MIN_SETBACK_MS = 1_000;

  /** Learns of each change of {@link #count}, while the message is stored. */
  interface Listener {
    void onChanged(long position, boolean isDelayed);
  }

  private final Listener listener;
  private final DueMessages delayed = new DueMessages(Column.READY_AT);

  /** Messages whose delay has not passed, and their bytes. */
  private long delayedCount;

  private long delayedBytes;

  /**
   * Messages that are not delayed, although their time has not come: a consumer has had them, or
   * they were released before the clock was set back.
   */
  private final Set<Long> delivered = new HashSet<>();

  /** The delays up to this time have passed, in milliseconds since 1970. */
  private long releasedUpToMs;

  /**
   * Many delays are released over several bursts, chunk by chunk. Meanwhile this earlier time holds
   * for the chunks that are still due; otherwise it equals {@link #releasedUpToMs}.
   */
  private long allReleasedUpToMs;

  /** No delay of a message that was never requeued ends later. */
  private long firstDelaysEndMs;

  DelayedMessages(Listener listener) {
    this.listener = listener;
  }

  /** The leadership begins. No earlier leader has released messages of a later time. */
  void begin(long passedUpToMs) {
    releasedUpToMs = passedUpToMs;
    allReleasedUpToMs = passedUpToMs;
  }

  /** As {@link DueMessages#next}. */
  long nextMs() {
    return delayed.next();
  }

  /** The positions of the messages whose delays end within this time after the last release. */
  LongSupplier endingWithin(QueueMessages messages, long ms) {
    return delayed.between(messages, releasedUpToMs, releasedUpToMs + ms);
  }

  long count() {
    return delayedCount;
  }

  long bytes() {
    return delayedBytes;
  }

  /** Whether one of them may be new. The others were delivered, and wait for their retries. */
  boolean anyMayBeNew() {
    return delayedCount > 0 && firstDelaysEndMs > allReleasedUpToMs;
  }

  /** Holds a message back until a time, in milliseconds since 1970; false if that has passed. */
  boolean delay(QueueMessages messages, long position, long readyAtMs) {
    if (readyAtMs <= releasedUpToMs(messages, position)) {
      return false;
    }
    if (readyAtMs > firstDelaysEndMs && messages.deliveryCount(position) == 0) {
      firstDelaysEndMs = readyAtMs;
    }
    delivered.remove(position);
    delayedCount++;
    delayedBytes += messages.bodySize(position);
    delayed.add(messages, messages.chunkOf(position), readyAtMs);
    listener.onChanged(position, true);
    return true;
  }

  private void end(QueueMessages messages, long position) {
    delayedCount--;
    delayedBytes -= messages.bodySize(position);
    listener.onChanged(position, false);
  }

  /**
   * Without this, a new delay would begin only when a clock that was set back has caught up.
   * Released messages stay released.
   *
   * @param max it does nothing while more messages are not delayed, which bounds {@link #delivered}
   */
  void followClock(QueueMessages messages, long nowMs, int max) {
    if (releasedUpToMs - nowMs < MIN_SETBACK_MS
        || isReleasing()
        || messages.count() - delayedCount > max) {
      return;
    }
    for (long chunk : messages.chunksWith(Column.READY_AT)) {
      messages.forEachValue(
          chunk,
          Column.READY_AT,
          (position, readyAt) -> {
            if (readyAt > nowMs && readyAt <= releasedUpToMs) {
              delivered.add(position);
            }
          });
    }
    releasedUpToMs = nowMs;
    allReleasedUpToMs = nowMs;
  }

  /** Counts the delayed messages again; at the beginning and after a purge. */
  void recount(QueueMessages messages) {
    delayedCount = 0;
    delayedBytes = 0;
    firstDelaysEndMs = 0;
    delivered.removeIf(position -> !messages.has(position));
    for (long chunk : messages.chunksWith(Column.READY_AT)) {
      messages.forEachValue(
          chunk,
          Column.READY_AT,
          (position, readyAt) -> {
            if (!messages.isDeadLetter(position) && !delivered.contains(position)) {
              delay(messages, position, readyAt);
            }
          });
    }
  }

  /** Whether the delay of a message has not passed. */
  boolean isDelayed(QueueMessages messages, long position) {
    return delayedCount > 0
        && messages.value(Column.READY_AT, position) > releasedUpToMs(messages, position)
        && !delivered.contains(position);
  }

  /** Counts a message no longer that had another time; false if it was not delayed. */
  boolean remove(QueueMessages messages, long position, long formerMs) {
    if (formerMs <= releasedUpToMs(messages, position) || delivered.contains(position)) {
      return false;
    }
    end(messages, position);
    return true;
  }

  long releasedUpToMs() {
    return releasedUpToMs;
  }

  private long releasedUpToMs(QueueMessages messages, long position) {
    return isReleasing() && delayed.isDue(messages.chunkOf(position), releasedUpToMs)
        ? allReleasedUpToMs
        : releasedUpToMs;
  }

  void onCancelling(QueueMessages messages, long position) {
    if (isDelayed(messages, position)) {
      end(messages, position);
    }
  }

  /** Whether {@link #release} has stopped at its limit. */
  boolean isReleasing() {
    return allReleasedUpToMs < releasedUpToMs;
  }

  /**
   * A frontend still has a message. It counts as delayed here if an earlier leader's clock was
   * ahead, or if it was requeued while the frontend was away.
   */
  void onHandedOver(QueueMessages messages, long position) {
    if (isDelayed(messages, position)) {
      end(messages, position);
      delivered.add(position);
    }
  }

  /** A message that may have been delayed is gone long before its time. */
  void onRemoved(long position) {
    if (!delivered.isEmpty()) {
      delivered.remove(position);
    }
  }

  /**
   * Releases the messages whose delay has passed, and returns their number.
   *
   * @param max after which it stops, at the end of a chunk
   */
  int release(QueueMessages messages, long passedUpToMs, int max, LongConsumer onReleased) {
    if (!isReleasing()) {
      if (delayed.next() > passedUpToMs) {
        return 0;
      }
      releasedUpToMs = Math.max(releasedUpToMs, passedUpToMs);
    }
    int count = 0;
    while (delayed.next() <= releasedUpToMs && count < max) {
      for (long position :
          delayed.take(
              messages,
              releasedUpToMs,
              position -> messages.value(Column.READY_AT, position) > allReleasedUpToMs,
              Math.min(max, MessageSize.MAX_POSITIONS))) {
        count++;
        // A leader whose clock was ahead can have made a letter of it.
        if (!delivered.remove(position) && !messages.isDeadLetter(position)) {
          end(messages, position);
          onReleased.accept(position);
        }
      }
    }
    if (delayed.next() > releasedUpToMs) {
      allReleasedUpToMs = releasedUpToMs;
      if (!delivered.isEmpty()) {
        delivered.removeIf(position -> !messages.has(position));
      }
    }
    return count;
  }
}
