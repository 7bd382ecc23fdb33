package io.quorate.raftqueue.api.message;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * One prefetch for several consumers, whose queues can have different leaders. Each of its places
 * is a <em>slot</em>. A leader asks for slots when it has messages for a consumer, and returns
 * those that it cannot use at once. While none is free, the queues with a backlog wait in line, and
 * their messages stay ready for other consumers. For one thread.
 *
 * <p>Invariants: no more slots are lent than the client has room for. A leader that was told of a
 * full prefetch hears when that ends.
 */
public final class SharedPrefetch {
  /** The part of one consumer. */
  public final class Share {
    private final ConsumerHandle consumer;
    private int lentToQueue;
    private int asked;
    private boolean hasLeft;

    private Share(ConsumerHandle consumer) {
      this.consumer = consumer;
    }

    /** Notes what the queue wants. {@link #lend} answers. */
    public void onRequest(int askedNow, int returned, boolean hasBacklog) {
      if (hasLeft) {
        return;
      }
      takeBack(returned);
      if (askedNow > 0) {
        asked += askedNow;
        asking.add(this);
      }
      if (hasBacklog) {
        line.add(this);
      } else {
        line.remove(this);
      }
    }

    /**
     * Messages have used their slots, or slots were returned. Messages that were on their way when
     * the consumer joined have none, and neither have those from a leader of release 0.4.0.
     */
    public void takeBack(int slots) {
      int known = Math.min(slots, lentToQueue);
      lentToQueue -= known;
      lent -= known;
    }

    /** The consumer has ended, so no further message comes. */
    public void leave() {
      hasLeft = true;
      takeBack(lentToQueue);
      asking.remove(this);
      line.remove(this);
      toldFull.remove(this);
    }

    /** Returns how many slots the queue has got. */
    private int grant(int answered, int slots, boolean isFull) {
      if (!consumer.grantSlots(answered, slots, isFull)) {
        line.remove(this);
        toldFull.remove(this);
        return 0;
      }
      lentToQueue += slots;
      lent += slots;
      if (isFull) {
        toldFull.add(this);
      } else {
        toldFull.remove(this);
      }
      return slots;
    }
  }

  private final Set<Share> asking = new LinkedHashSet<>();

  /** Those whose queues have a backlog; the one that was served longest ago comes first. */
  private final Set<Share> line = new LinkedHashSet<>();

  private final Set<Share> toldFull = new LinkedHashSet<>();
  private int lent;

  /** Adds a consumer, for which the caller calls {@link ConsumerHandle#sharePrefetch}. */
  public Share add(ConsumerHandle consumer) {
    return new Share(consumer);
  }

  /** The slots that leaders have, or whose messages are on their way. */
  public int lent() {
    return lent;
  }

  /**
   * Lends the free slots: first to the line, in equal parts, then to the queues that have asked.
   * The caller has sent its requeues before, so that no later message overtakes them.
   *
   * @param room how many more messages the client may have, without regard to {@link #lent}
   */
  public void lend(int room) {
    int free = Math.max(0, room - lent);
    for (int left = line.size(); free > 0 && !line.isEmpty(); left = Math.max(1, left - 1)) {
      Share next = line.iterator().next();
      line.remove(next);
      line.add(next);
      free -= next.grant(0, (free - 1) / left + 1, true);
    }
    for (Share share : take(asking)) {
      int slots = Math.min(free, share.asked);
      free -= share.grant(share.asked, slots, slots < share.asked);
      share.asked = 0;
    }
    if (free > 0) {
      take(toldFull).forEach(share -> share.grant(0, 0, false));
    }
  }

  private static List<Share> take(Set<Share> shares) {
    List<Share> taken = shares.isEmpty() ? List.of() : new ArrayList<>(shares);
    shares.clear();
    return taken;
  }
}
