package io.quorate.raftqueue.queue.leader.delivery;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.leader.messages.TenantRates;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.QueueMessages;

/**
 * Limits the deliveries of a queue to all its consumers and gets ({@code x-max-delivery-rate}): a
 * token bucket around another dispatch.
 */
public final class DeliveryRate extends LimitedDispatch {

  /** Whether {@link #usedUpToNanos} is valid: an earlier leader or this one may have delivered. */
  private boolean isUsed;

  /** The tokens up to this time are spent. A time, so that another rate applies at once. */
  private long usedUpToNanos;

  public DeliveryRate(QueueContext queue, Dispatch limited) {
    super(queue, limited);
    // An earlier leader may have just delivered, so the bucket begins empty.
    this.isUsed = queue.state() != null;
    this.usedUpToNanos = queue.nanoTime();
  }

  /** The dispatch within the rate of the queue, if it has one. */
  public Dispatch limit(Dispatch dispatch, QueueSettings settings) {
    if (settings.deliveryIntervalNanos() == 0) {
      return dispatch;
    }
    limited = dispatch;
    return this;
  }

  /** Whether the queue has a rate, which allows no delivery now. */
  public boolean isUsedUp() {
    return queue.settings().deliveryIntervalNanos() > 0 && nanosToNextToken(queue.nanoTime()) > 0;
  }

  private long nanosToNextToken(long now) {
    return isUsed ? queue.settings().deliveryIntervalNanos() - (now - usedUpToNanos) : 0;
  }

  @Override
  public long first(QueueContext queue, QueueMessages messages) {
    long now = queue.nanoTime();
    long waitNanos = nanosToNextToken(now);
    if (waitNanos <= 0) {
      return limited.first(queue, messages);
    }
    wakeIn(now, waitNanos);
    return -1;
  }

  @Override
  public void onDelivered(QueueContext queue) {
    long earliest = queue.nanoTime() - TenantRates.SLACK_NANOS;
    long next = usedUpToNanos + queue.settings().deliveryIntervalNanos();
    usedUpToNanos = isUsed && next - earliest > 0 ? next : earliest;
    isUsed = true;
  }

  @Override
  public long deliverable(QueueContext queue) {
    long interval = queue.settings().deliveryIntervalNanos();
    long savedNanos = Math.min(TenantRates.SLACK_NANOS, -nanosToNextToken(queue.nanoTime()));
    return Math.min(limited.deliverable(queue), 1 + Math.max(0, savedNanos) / interval);
  }

  @Override
  public long heldCredit(QueueContext queue) {
    return nanosToNextToken(queue.nanoTime()) > 0 ? 0 : Math.min(1, limited.heldCredit(queue));
  }

  /** No message is certain to leave at once, so the credit of consumers makes no room. */
  @Override
  public long credit(QueueContext queue) {
    return 0;
  }
}
