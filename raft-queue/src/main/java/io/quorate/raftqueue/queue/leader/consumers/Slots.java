package io.quorate.raftqueue.queue.leader.consumers;

/** What a leader has and knows of the prefetch that a consumer shares: see {@link QueueSlots}. */
final class Slots {
  /** Of the whole prefetch. */
  int size;

  /** Granted, and not used yet. */
  int free;

  /** Ready messages that wait for the node's answer. */
  int offered;

  /** Those of {@link #offered} that the node was not asked for yet. */
  int unasked;

  /** Whether the node has no free slot, or does not answer. It says when it has one. */
  boolean isFull;

  /** Whether the node was told to send slots unasked. */
  boolean hasBacklog;

  /** Since when it has had free slots, or has waited for an answer. */
  long sinceNanos;

  /** Whether the consumer can be sent a message, or be offered one. */
  boolean allowMore(long credit) {
    return free > 0 || (!isFull && offered < Math.min(credit, size));
  }

  boolean areBusy() {
    return free > 0 || offered > 0;
  }
}
