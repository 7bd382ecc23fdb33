package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.log.v1.Enqueue;
import io.quorate.raftqueue.queue.storage.QueueMessages;

/**
 * Messages that need room, and that another shard has committed. The queue cannot refuse them any
 * more, and its room may be gone, so they exceed its limit instead of pushing others out.
 */
public final class PromisedRoom {
  private final LengthLimit length;

  /** Proposed messages up to the last promised one. Those before it may have taken its room. */
  private long pending;

  public PromisedRoom(LengthLimit length) {
    this.length = length;
  }

  public void onPlaced(Enqueue enqueue) {
    if (enqueue.getNeedsRoom() && enqueue.hasForwarder()) {
      pending = length.proposed();
    }
  }

  public void onUnplaced() {
    pending = Math.min(pending, length.proposed());
  }

  public void onEnqueued(QueueMessages messages, long position) {
    if (pending > 0) {
      pending--;
      length.spare(1, messages.bodySize(position));
    }
  }
}
