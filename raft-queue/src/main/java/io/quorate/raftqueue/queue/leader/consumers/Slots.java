package io.quorate.raftqueue.queue.leader.consumers;

/** What a leader has and knows of the prefetch that a consumer shares: see {@link QueueSlots}. */
final class Slots {
  /** Of the whole prefetch. */
  int size;

  /** Granted, and not used yet. */
  int free;

  /** Ready messages that wait for the node's answer. */
  int promised;

  /** Those of {@link #promised} that the node was not asked for yet. */
  int unasked;

  /** Whether the node has no free slot, or does not answer. It says when it has one. */
  boolean isFull;

  /** Whether the node was told to send slots unasked. */
  boolean hasBacklog;

  /** Since when it has had free slots, or has waited for an answer. */
  long sinceNanos;

  /** Whether the consumer can be sent a message, or be promised one. */
  boolean allowMore(long credit) {
    return free > 0 || (!isFull && promised < Math.min(credit, size));
  }

  boolean areBusy() {
    return free > 0 || promised > 0;
  }
}
