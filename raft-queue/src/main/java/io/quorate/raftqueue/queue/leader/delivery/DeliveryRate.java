package io.quorate.raftqueue.queue.leader.delivery;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the deliveries of a queue to all its consumers and gets ({@code x-max-delivery-rate}): a
 * token bucket around another dispatch. Without a token the queue has no next message, so a get
 * finds it empty, and times to live and length limits go on.
 */
public final class DeliveryRate implements Dispatch {

  /** The bucket holds one token and those of this time, by which timers and acks can be late. */
  private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final QueueContext queue;
  private Dispatch limited;

  /** Whether {@link #usedUpToNanos} is valid: an earlier leader or this one may have delivered. */
  private boolean isUsed;

  /** The tokens up to this time are spent. A time, so that another rate applies at once. */
  private long usedUpToNanos;

  private boolean isWaiting;
  private long wakeNanos;

  private Timer timer = Timer.NONE;

  public DeliveryRate(QueueContext queue, Dispatch limited) {
    this.limited = limited;
    this.queue = queue;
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

  private void wakeIn(long now, long waitNanos) {
    long at = now + waitNanos;
    if (!isWaiting || at - wakeNanos < 0) { // sooner, after a policy has raised the rate
      isWaiting = true;
      wakeNanos = at;
      timer.cancel();
      timer =
          queue.schedule(
              () -> {
                isWaiting = false;
                queue.touch();
              },
              Math.min(Timer.MAX_DELAY_MS, TimeUnit.NANOSECONDS.toMillis(waitNanos - 1) + 1));
    }
  }

  @Override
  public void onDelivered(QueueContext queue) {
    long earliest = queue.nanoTime() - SLACK_NANOS;
    long next = usedUpToNanos + queue.settings().deliveryIntervalNanos();
    usedUpToNanos = isUsed && next - earliest > 0 ? next : earliest;
    isUsed = true;
  }

  @Override
  public long deliverable(QueueContext queue) {
    long interval = queue.settings().deliveryIntervalNanos();
    long savedNanos = Math.min(SLACK_NANOS, -nanosToNextToken(queue.nanoTime()));
    return Math.min(limited.deliverable(queue), 1 + Math.max(0, savedNanos) / interval);
  }

  @Override
  public boolean isByGroup() {
    return limited.isByGroup();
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

  @Override
  public boolean anyCanReceive(QueueContext queue) {
    return limited.anyCanReceive(queue);
  }

  @Override
  public @Nullable Consumer choose(QueueContext queue, QueueMessages messages, long position) {
    return limited.choose(queue, messages, position);
  }

  @Override
  public boolean awaitsAcks(QueueContext queue) {
    return limited.awaitsAcks(queue);
  }

  @Override
  public boolean awaitsHandover(QueueContext queue) {
    return limited.awaitsHandover(queue);
  }

  @Override
  public void onAcked(QueueContext queue) {
    limited.onAcked(queue);
  }

  @Override
  public boolean allowsExclusive() {
    return limited.allowsExclusive();
  }
}
