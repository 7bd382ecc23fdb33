package io.quorate.raftqueue.queue.leader.delivery;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.leader.messages.TokenBucket;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.QueueMessages;

/**
 * Limits the deliveries of a queue to all its consumers and gets ({@code x-max-delivery-rate}): a
 * token bucket around another dispatch.
 */
public final class DeliveryRate extends LimitedDispatch {

  private TokenBucket bucket;

  /** 0 without a rate. */
  private long intervalNanos;

  public DeliveryRate(QueueContext queue, Dispatch limited) {
    super(queue, limited);
    this.bucket = TokenBucket.ofNewLeader(queue.nanoTime(), queue.state() != null);
  }

  /** The dispatch within the rate of the queue, if it has one. */
  public Dispatch limit(Dispatch dispatch, QueueSettings settings) {
    intervalNanos = settings.deliveryIntervalNanos();
    if (intervalNanos == 0) {
      return dispatch;
    }
    limited = dispatch;
    return this;
  }

  /** Whether the queue has a rate, which allows no delivery now. */
  public boolean isUsedUp() {
    return intervalNanos > 0 && nanosToNextToken(queue.nanoTime()) > 0;
  }

  private long nanosToNextToken(long now) {
    return bucket.nanosToToken(now, intervalNanos);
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
    bucket = bucket.withoutToken(queue.nanoTime(), intervalNanos);
  }

  @Override
  public long deliverable(QueueContext queue) {
    return Math.min(
        limited.deliverable(queue), 1 + bucket.spareTokens(queue.nanoTime(), intervalNanos));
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
