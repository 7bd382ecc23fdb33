package io.quorate.raftqueue.queue.leader.delivery;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.messages.TenantRates;
import io.quorate.raftqueue.queue.leader.messages.TokenBucket;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import org.jspecify.annotations.Nullable;

/**
 * Limits the unacknowledged messages of a whole queue ({@code x-max-unacked}), and gives the queue
 * a turn whenever a cap of a tenant may have ended.
 *
 * <p>Invariant: with a cap on unacknowledged messages, a leader delivers only when it knows all of
 * them. A message counts until its ack is applied, because it returns if that entry is lost.
 */
public final class DeliveryCaps extends LimitedDispatch {
  private final TokenBucket firstBucket;
  private @Nullable TenantRates rates;
  private long maxUnacked = QueueSettings.UNLIMITED;
  private @Nullable TenantSettings tenants;

  public DeliveryCaps(QueueContext queue, Dispatch limited) {
    super(queue, limited);
    this.firstBucket = TokenBucket.ofNewLeader(queue.nanoTime(), queue.state() != null);
  }

  /** The dispatch within the caps of the queue and of its tenants, if there are any. */
  public Dispatch limit(Dispatch dispatch, QueueSettings settings) {
    TenantSettings ofTenants = settings.tenants();
    maxUnacked = settings.maxUnacked();
    tenants = ofTenants != null && ofTenants.capsDeliveries() ? ofTenants : null;
    if (maxUnacked == QueueSettings.UNLIMITED && tenants == null) {
      return dispatch;
    }
    limited = dispatch;
    return this;
  }

  /** They last as long as this leader, whatever becomes of the tenants' messages. */
  public TenantRates rates() {
    if (rates == null) {
      rates = new TenantRates(queue::nanoTime, queue::schedule, firstBucket);
    }
    return rates;
  }

  public boolean isUsedUp() {
    return room() == 0;
  }

  private long room() {
    return Math.max(0, maxUnacked - queue.messages().unackedCount());
  }

  private boolean countsUnacked() {
    return maxUnacked != QueueSettings.UNLIMITED
        || (tenants != null && tenants.maxUnacked() != QueueSettings.UNLIMITED);
  }

  private boolean lacksCount() {
    QueueState state = countsUnacked() && queue.anyMayBeUnacked() ? queue.state() : null;
    long oldest = state == null ? -1 : state.messages().firstFrom(0);
    return oldest >= 0 && queue.mayBeUnacked(oldest);
  }

  @Override
  public long first(QueueContext queue, QueueMessages messages) {
    if (isUsedUp() || lacksCount()) {
      return -1;
    }
    long first = limited.first(queue, messages);
    long waitNanos = first == -1 ? queue.messages().nanosToNextToken() : Long.MAX_VALUE;
    if (waitNanos != Long.MAX_VALUE) {
      wakeIn(queue.nanoTime(), Math.max(1, waitNanos));
    }
    return first;
  }

  /** The next message may have to wait for the cap of its tenant. */
  @Override
  public long credit(QueueContext queue) {
    return tenants != null || lacksCount() ? 0 : Math.min(room(), limited.credit(queue));
  }

  @Override
  public long heldCredit(QueueContext queue) {
    return Math.min(room(), limited.heldCredit(queue));
  }

  @Override
  public long deliverable(QueueContext queue) {
    return Math.min(room(), limited.deliverable(queue));
  }

  @Override
  public boolean awaitsAcks(QueueContext queue) {
    return countsUnacked() || super.awaitsAcks(queue);
  }

  @Override
  public boolean awaitsHandover(QueueContext queue) {
    return lacksCount() || super.awaitsHandover(queue);
  }

  @Override
  public void onAcked(QueueContext queue) {
    queue.touch();
  }
}
