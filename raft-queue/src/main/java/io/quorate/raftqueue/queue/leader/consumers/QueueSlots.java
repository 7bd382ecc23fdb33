package io.quorate.raftqueue.queue.leader.consumers;

import io.quorate.link.v1.SlotGrant;
import io.quorate.link.v1.SlotRequest;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The consumers of one queue that share their prefetch with consumers of other queues. Only their
 * node knows whether they have room, so each delivery needs a slot from its {@code SharedPrefetch}.
 *
 * <p>When it is such a consumer's turn, a message is <em>offered</em> to it and the node is asked.
 * An offer is only a count: the message stays ready, and whoever receives next gets the first one.
 *
 * <p>Invariant: no slot and no offer outlasts {@link #PATIENCE_MS} by much, so neither a silent
 * node nor a halted queue holds up other consumers.
 */
public final class QueueSlots {
  /** A round trip takes far less, also between regions. */
  public static final long PATIENCE_MS = 250;

  private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS);

  private final Map<Consumer, Slots> sharing = new LinkedHashMap<>();

  /** Those with free slots, in the order of their turns. */
  private final Set<Consumer> holders = new LinkedHashSet<>();

  private long offered;

  /** Since when each turn has ended with offers; null if the last one had none. */
  private @Nullable Long offeringSinceNanos;

  void add(Consumer consumer, Slots slots) {
    sharing.put(consumer, slots);
  }

  /** Its node takes its slots back without being told. */
  void remove(Consumer consumer) {
    Slots slots = sharing.remove(consumer);
    if (slots != null) {
      offered -= slots.offered;
      holders.remove(consumer);
    }
  }

  /** Takes an answer of the consumer's node, or slots for a backlog. */
  void onGrant(Consumer consumer, SlotGrant grant, long nowNanos) {
    Slots slots = sharing.get(consumer);
    if (slots == null) {
      return;
    }
    endOffers(slots, grant.getAnswered());
    if (slots.free == 0) {
      slots.sinceNanos = nowNanos;
    }
    slots.free += grant.getSlots();
    slots.isFull = grant.getIsFull();
    if (slots.free > 0) {
      holders.add(consumer);
    }
  }

  /** The answer to offers that have ended already can come late. */
  private void endOffers(Slots slots, int count) {
    int ended = Math.min(count, slots.offered);
    slots.offered -= ended;
    offered -= ended;
  }

  /** A consumer that has a slot and can receive. It has had its turn, so it comes first. */
  @Nullable Consumer firstHolder() {
    for (Consumer holder : holders) {
      if (holder.canReceive()) {
        return holder;
      }
    }
    return null;
  }

  /** Whether a consumer can take a offered message now. */
  public boolean isHolder(Consumer consumer) {
    return holders.contains(consumer);
  }

  /** For a consumer that holds no slot. Returns false if it needs none. */
  public boolean offer(Consumer consumer, long nowNanos) {
    Slots slots = sharing.get(consumer);
    if (slots == null) {
      return false;
    }
    if (slots.offered == 0) {
      slots.sinceNanos = nowNanos;
    }
    slots.offered++;
    slots.unasked++;
    offered++;
    return true;
  }

  /** How many ready messages wait for an answer. */
  public long offered() {
    return offered;
  }

  /** Uses a slot, if the consumer needs one. */
  void onDelivered(Consumer consumer) {
    Slots slots = sharing.get(consumer);
    if (slots != null) {
      holders.remove(consumer);
      if (--slots.free > 0) {
        holders.add(consumer);
      }
    }
  }

  /**
   * Ends a turn of the queue: asks for what was offered, and returns the slots that are left.
   *
   * @param isAboutToDeliver whether the next message only waits for a page or a log entry
   */
  public void endTurn(boolean isAboutToDeliver, long readyCount, long nowNanos) {
    sharing.forEach(
        (consumer, slots) -> {
          boolean returns = slots.free > 0 && !(isAboutToDeliver && consumer.canReceive());
          // Slots that were of no use must not come again unasked.
          slots.isFull &= !returns;
          boolean hasBacklog = slots.isFull && readyCount > offered && consumer.wantsMore();
          tell(consumer, slots, returns, hasBacklog);
        });
    if (offered == 0) {
      offeringSinceNanos = null;
    } else if (offeringSinceNanos == null) {
      offeringSinceNanos = nowNanos;
    }
  }

  private void tell(Consumer consumer, Slots slots, boolean returns, boolean hasBacklog) {
    if (!returns && slots.unasked == 0 && hasBacklog == slots.hasBacklog) {
      return;
    }
    consumer
        .frontend()
        .tell(
            SlotRequest.newBuilder()
                .setConsumer(consumer.id())
                .setAsked(slots.unasked)
                .setReturned(returns ? slots.free : 0)
                .setHasBacklog(hasBacklog));
    slots.unasked = 0;
    slots.hasBacklog = hasBacklog;
    if (returns) {
      slots.free = 0;
      holders.remove(consumer);
    }
  }

  /**
   * Whether a request should wait, so that it sees no message that is about to leave. A busy queue
   * may always have offers, so the wait is bounded.
   */
  public boolean delaysRequests(long nowNanos) {
    Long since = offeringSinceNanos;
    return offered > 0 && since != null && nowNanos - since < PATIENCE_NANOS;
  }

  /** Whether {@link #endOverdue} has to be called after the patience. */
  public boolean areBusy() {
    return offered > 0 || !holders.isEmpty();
  }

  /** Passes over the consumers whose node does not answer, and returns slots that lie unused. */
  public void endOverdue(long nowNanos) {
    sharing.forEach(
        (consumer, slots) -> {
          if (slots.areBusy() && nowNanos - slots.sinceNanos >= PATIENCE_NANOS) {
            slots.isFull = slots.offered > 0;
            endOffers(slots, slots.offered);
            tell(consumer, slots, slots.free > 0, false);
          }
        });
  }
}
