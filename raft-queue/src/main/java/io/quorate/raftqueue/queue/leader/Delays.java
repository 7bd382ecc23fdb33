package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.Cancellation;
import io.quorate.log.v1.ContinueCancellations;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.queue.Cancellations;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Messages that are not ready before their time: those published with {@code x-delay}, and requeued
 * ones in a queue with {@code x-delayed-retry-type}.
 */
final class Delays {

  /** By how much the clock of an earlier leader may have been ahead. */
  private static final long CLOCK_MARGIN_MS = 250;

  private final FifoLeader queue;
  private final DueMessages delayed = new DueMessages(Column.READY_AT);

  /** Messages whose delay has not passed, and their bytes. */
  private long delayedCount;

  private long delayedBytes;

  /** Messages that are not delayed, although their time has not come: a consumer has had them. */
  private final Set<Long> delivered = new HashSet<>();

  /** The delays up to this time have passed, in milliseconds since 1970. */
  private long releasedUpToMs;

  /**
   * Many delays are released over several bursts, chunk by chunk. Meanwhile this earlier time holds
   * for the chunks that are still due; otherwise it equals {@link #releasedUpToMs}.
   */
  private long allReleasedUpToMs;

  /** The cancellations that are in the log and not applied, the earliest first. */
  private final ArrayDeque<Cancellation> cancellations = new ArrayDeque<>(0);

  /** A message that is due up to this time may have been delivered, also by an earlier leader. */
  private long cancellableAfterMs;

  /** The {@link Cancellations#rounds} for which the next one is in the log. */
  private long continuedAfter = -1;

  Delays(FifoLeader queue) {
    this.queue = queue;
    this.releasedUpToMs = queue.context.clusterTimeMs();
    QueueState state = queue.state();
    boolean hasDelays = state != null && state.messages().anyChunkHas(Column.READY_AT);
    this.cancellableAfterMs = hasDelays ? releasedUpToMs + CLOCK_MARGIN_MS : 0;
    Cancellations unfinished = state == null ? null : state.unfinishedCancellations();
    if (unfinished != null) { // no earlier leader has released more
      releasedUpToMs = Math.min(releasedUpToMs, unfinished.earliestMs());
      cancellableAfterMs = Math.max(cancellableAfterMs, unfinished.latestMs());
    }
    this.allReleasedUpToMs = releasedUpToMs;
  }

  private @Nullable Cancellations unfinished() {
    QueueState state = queue.state();
    return state == null ? null : state.unfinishedCancellations();
  }

  /** As {@link DueMessages#next}. */
  long nextMs() {
    return delayed.next();
  }

  long count() {
    return delayedCount;
  }

  long bytes() {
    return delayedBytes;
  }

  /** Holds a message back until a time, in milliseconds since 1970; false if that has passed. */
  boolean delay(QueueMessages messages, long position, long readyAtMs) {
    if (readyAtMs <= releasedUpToMs(messages, position)) {
      return false;
    }
    delivered.remove(position);
    delayedCount++;
    delayedBytes += messages.payload(position);
    delayed.add(messages, messages.chunkOf(position), readyAtMs);
    return true;
  }

  /** Counts the delayed messages again; at the beginning and after a purge. */
  void recount(QueueMessages messages) {
    delayedCount = 0;
    delayedBytes = 0;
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

  /**
   * When messages that are about to be requeued are ready again, in milliseconds since 1970; empty
   * if they need not wait. One that was requeued too often is dropped at once.
   *
   * @param askedMs the delay that the consumer asks for
   */
  List<Long> retryTimes(List<Long> positions, long askedMs) {
    QueueState state = queue.state();
    QueueSettings rules = queue.settings();
    if ((rules.retryDelay() == 0 && askedMs == 0) || state == null) {
      return List.of();
    }
    return positions.stream()
        .map(position -> retryTime(rules, state.messages().deliveryCount(position) + 1, askedMs))
        .toList();
  }

  private long retryTime(QueueSettings rules, int requeues, long askedMs) {
    long ownMs =
        (long) Math.min((double) rules.retryDelay() * requeues, (double) rules.maxRetryDelay());
    return requeues > rules.deliveryLimit()
        ? 0
        : queue.context.clusterTimeMs() + Math.max(ownMs, askedMs);
  }

  /** Whether the delay of a message has not passed. */
  boolean isDelayed(QueueMessages messages, long position) {
    return delayedCount > 0
        && messages.value(Column.READY_AT, position) > releasedUpToMs(messages, position)
        && !delivered.contains(position);
  }

  private long releasedUpToMs(QueueMessages messages, long position) {
    return isReleasing() && delayed.isDue(messages.chunkOf(position), releasedUpToMs)
        ? allReleasedUpToMs
        : releasedUpToMs;
  }

  /**
   * Until {@link #endCancellation} no message becomes ready that the cancellation can remove, so
   * none is delivered and cancelled.
   */
  Cancellation beginCancellation(long key) {
    cancellableAfterMs =
        Math.max(cancellableAfterMs, Math.max(releasedUpToMs, queue.context.clusterTimeMs()));
    cancellations.add(
        Cancellation.newBuilder()
            .setKey(key)
            .setAfterMs(cancellableAfterMs)
            .setLimit(queue.context.bounds().burstSteps())
            .build());
    return cancellations.getLast();
  }

  /** A cancellation is applied, or is not going to be. */
  void endCancellation(Cancellation ended) {
    cancellations.removeFirstOccurrence(ended);
    queue.touch();
  }

  /** Removes the next part of what cancellations have left; one part at a time. */
  private void continueCancellations(QueueState state) {
    Cancellations unfinished = state.unfinishedCancellations();
    if (unfinished != null && unfinished.rounds() != continuedAfter) {
      continuedAfter = unfinished.rounds();
      queue.context.append(
          Operation.newBuilder()
              .setContinueCancellations(
                  ContinueCancellations.newBuilder()
                      .setQueueId(queue.id())
                      .setLimit(queue.context.bounds().burstSteps())));
    }
  }

  /** Whether a cancellation that is in the log or unfinished has the key of a message. */
  boolean mayBeCancelled(QueueMessages messages, long position) {
    long key = isCancelling() ? messages.value(Column.DELAY_KEY, position) : 0;
    Cancellations unfinished = key == 0 ? null : unfinished();
    return (key != 0 && cancellations.stream().anyMatch(one -> one.getKey() == key))
        || (unfinished != null && unfinished.hasKey(key));
  }

  boolean isCancelling() {
    return !cancellations.isEmpty() || unfinished() != null;
  }

  void onCancelling(QueueMessages messages, long position) {
    if (isDelayed(messages, position)) {
      delayedCount--;
      delayedBytes -= messages.payload(position);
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
      delayedCount--;
      delayedBytes -= messages.payload(position);
      delivered.add(position);
    }
  }

  /** A message that may have been delayed is gone long before its time. */
  void onRemoved(long position) {
    delivered.remove(position);
  }

  /**
   * Makes the messages ready whose delay has passed, and returns their number.
   *
   * @param max after which it stops, at the end of a chunk
   */
  int release(QueueState state, int max) {
    QueueMessages messages = state.messages();
    continueCancellations(state);
    if (!isReleasing()) {
      if (delayed.next() == Long.MAX_VALUE) {
        return 0;
      }
      long now = queue.context.clusterTimeMs();
      now = cancellations.isEmpty() ? now : Math.min(now, cancellations.getFirst().getAfterMs());
      Cancellations unfinished = state.unfinishedCancellations();
      now = unfinished == null ? now : Math.min(now, unfinished.earliestMs());
      if (delayed.next() > now) {
        return 0;
      }
      releasedUpToMs = Math.max(releasedUpToMs, now);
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
        makeReady(messages, position);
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

  private void makeReady(QueueMessages messages, long position) {
    if (!delivered.remove(position)) {
      delayedCount--;
      delayedBytes -= messages.payload(position);
      queue.rules.onDelayPassed(messages, position);
    }
  }
}
