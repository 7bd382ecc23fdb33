package io.quorate.raftqueue.queue.leader.delays;

import io.quorate.log.v1.Cancellation;
import io.quorate.log.v1.ContinueCancellations;
import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RetryPauses;
import io.quorate.raftqueue.queue.Cancellations;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.messages.Attempts;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Messages that are not ready before their time: those published with a delay or a time, and
 * requeued ones that wait for their retry.
 */
public final class Delays {

  /** By how much the clock of an earlier leader may have been ahead. */
  private static final long CLOCK_MARGIN_MS = 250;

  private final QueueContext queue;
  private final IntSupplier maxCancelled;
  private final Runnable followClock;

  /** The cancellations that are in the log and not applied, the earliest first. */
  private final ArrayDeque<Cancellation> cancellations = new ArrayDeque<>(0);

  /** A message that is due up to this time may have been delivered, also by an earlier leader. */
  private long cancellableAfterMs;

  /** The {@link Cancellations#rounds} for which the next one is in the log. */
  private long continuedAfter = -1;

  /** The latest time of a release or a cancellation, since the clock can go back. */
  private long latestPassedMs;

  /**
   * @param maxCancelled how many messages one log entry cancels
   * @param followClock calls {@code DelayedMessages.followClock}
   */
  public Delays(QueueContext queue, IntSupplier maxCancelled, Runnable followClock) {
    this.followClock = followClock;
    this.queue = queue;
    this.maxCancelled = maxCancelled;
    QueueState state = queue.state();
    boolean hasDelays = state != null && state.messages().anyChunkHas(Column.READY_AT);
    this.cancellableAfterMs = hasDelays ? queue.clusterTimeMs() + CLOCK_MARGIN_MS : 0;
    Cancellations unfinished = state == null ? null : state.unfinishedCancellations();
    if (unfinished != null) {
      cancellableAfterMs = Math.max(cancellableAfterMs, unfinished.latestMs());
    }
  }

  private @Nullable Cancellations unfinished() {
    QueueState state = queue.state();
    return state == null ? null : state.unfinishedCancellations();
  }

  /**
   * By how much a delay that begins now has to be longer, because the clock was set back. A shorter
   * one would count as passed, or no cancellation would reach its message.
   */
  public long setbackMs(boolean isCancellable) {
    followClock.run();
    long passedMs = isCancellable ? latestPassedMs : queue.messages().releasedUpToMs();
    return Math.max(0, passedMs - queue.clusterTimeMs());
  }

  /**
   * The feedback of a requeue for the log. A time that its consumer names is dropped if it has
   * passed. Otherwise it also becomes the delay, which no change of a policy shortens.
   */
  public Feedback checkRetryTime(Feedback feedback) {
    if (feedback.getRetryAtMs() == 0) {
      return feedback;
    }
    long delayMs = feedback.getRetryAtMs() - queue.clusterTimeMs();
    return delayMs > 0 && queue.settings().canPauseForRetry()
        ? feedback.toBuilder().setDelayMs(delayMs).build()
        : feedback.toBuilder().clearRetryAtMs().build();
  }

  /**
   * When messages that are about to be requeued are ready again, in milliseconds since 1970; empty
   * if they need not wait. One that was requeued too often is dropped at once.
   *
   * @param feedback after {@link #checkRetryTime}
   */
  public List<Long> retryTimes(List<Long> positions, Feedback feedback) {
    QueueState state = queue.state();
    QueueSettings rules = queue.settings();
    RetryPauses pauses = rules.retryPauses();
    boolean hasOwnPause =
        feedback.getRetryAtMs() == 0
            && pauses.follows(feedback.getFailed())
            && rules.canPauseForRetry();
    if ((!hasOwnPause && feedback.getDelayMs() == 0) || state == null) {
      return List.of();
    }
    long fromMs = queue.clusterTimeMs() + setbackMs(false);
    List<Long> times = new ArrayList<>(positions.size());
    for (long position : positions) {
      int attempts = Attempts.usedAfter(state.messages(), position, feedback, rules);
      long number =
          pauses.numberOf(attempts, Attempts.requeuesAfter(state.messages(), position, feedback));
      long ownMs = hasOwnPause ? pauses.lengthMs(number, queue.id(), position) : 0;
      times.add(
          attempts > rules.deliveryLimit() ? 0 : fromMs + Math.max(ownMs, feedback.getDelayMs()));
    }
    return times;
  }

  /**
   * Until {@link #endCancellation} no message becomes ready that the cancellation can remove, so
   * none is delivered and cancelled.
   */
  public Cancellation beginCancellation(long key) {
    latestPassedMs = Math.max(latestPassedMs, queue.clusterTimeMs());
    cancellableAfterMs = Math.max(cancellableAfterMs, latestPassedMs);
    cancellations.add(
        Cancellation.newBuilder()
            .setKey(key)
            .setAfterMs(cancellableAfterMs)
            .setLimit(maxCancelled.getAsInt())
            .build());
    return cancellations.getLast();
  }

  /** A cancellation is applied, or is not going to be. */
  public void endCancellation(Cancellation ended) {
    cancellations.removeFirstOccurrence(ended);
    queue.touch();
  }

  /** Removes the next part of what cancellations have left; one part at a time. */
  public void continueCancellations(QueueState state) {
    Cancellations unfinished = state.unfinishedCancellations();
    if (unfinished != null && unfinished.rounds() != continuedAfter) {
      continuedAfter = unfinished.rounds();
      queue.propose(ContinueCancellations.newBuilder().setLimit(maxCancelled.getAsInt()));
    }
  }

  /** Whether a cancellation that is in the log or unfinished has the key of a message. */
  public boolean mayBeCancelled(QueueMessages messages, long position) {
    long key = isCancelling() ? messages.value(Column.DELAY_KEY, position) : 0;
    Cancellations unfinished = key == 0 ? null : unfinished();
    return (key != 0 && cancellations.stream().anyMatch(one -> one.getKey() == key))
        || (unfinished != null && unfinished.hasKey(key));
  }

  public boolean isCancelling() {
    return !cancellations.isEmpty() || unfinished() != null;
  }

  /** Up to when delays have passed: a message that a cancellation can remove stays delayed. */
  public long passedUpToMs() {
    long now = queue.clusterTimeMs();
    now = cancellations.isEmpty() ? now : Math.min(now, cancellations.getFirst().getAfterMs());
    Cancellations unfinished = unfinished();
    now = unfinished == null ? now : Math.min(now, unfinished.earliestMs());
    latestPassedMs = Math.max(latestPassedMs, now);
    return now;
  }
}
