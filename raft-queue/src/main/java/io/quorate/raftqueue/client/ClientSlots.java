package io.quorate.raftqueue.client;

import io.quorate.link.v1.SlotGrant;
import io.quorate.link.v1.Work;
import org.jspecify.annotations.Nullable;

/**
 * The slots of a shared prefetch that one consumer has lent to its leader. They end with the
 * attachment, because no later message of that leader is accepted. Guarded by the lock of the
 * {@link ShardClient}.
 */
final class ClientSlots {
  /** Of the prefetch; 0 if the consumer shares none. */
  int size;

  private int lent;
  private SlotGrant.@Nullable Builder unsent;

  void grant(int answered, int slots, boolean isFull) {
    SlotGrant.Builder grant = unsent == null ? SlotGrant.newBuilder() : unsent;
    unsent =
        grant
            .setAnswered(grant.getAnswered() + answered)
            .setSlots(grant.getSlots() + slots)
            .setIsFull(isFull);
    lent += slots;
  }

  boolean anyUnsent() {
    return unsent != null;
  }

  void addTo(Work.Builder work, long consumer) {
    if (unsent != null) {
      work.addSlotGrants(unsent.setConsumer(consumer));
      unsent = null;
    }
  }

  /** The leader has used or returned slots. */
  void onBack(int slots) {
    lent = Math.max(0, lent - slots);
  }

  /** Returns how many slots the leader has had. */
  int takeBack() {
    int lost = lent;
    lent = 0;
    unsent = null;
    return lost;
  }
}
