package io.quorate.raftqueue.api.message;

/**
 * The result of an operation on a queue. Of an operation on several queues the last one in this
 * order counts.
 */
public enum Outcome {
  /** All queues of a published message were deleted, or lost with their nodes: no queue has it. */
  UNROUTED,
  /** Replicated on a majority. An ack or a requeue in a deleted queue counts too. */
  ACCEPTED,
  /**
   * Not applied: a limit of the queue or its virtual host, or a defect of its leader. Any operation
   * but a publish is also rejected if its queue is lost.
   */
  REJECTED,
  /** The broker was closed before a confirm: the operation may have been applied. */
  UNKNOWN;

  /** What a publisher is told of {@link #REJECTED}: the shard does not say which cause it was. */
  public static final String WHY_REJECTED =
      "a queue refused the message: it is full, its virtual host is at its quota, or 'quorate cluster status' names a defect";
}
