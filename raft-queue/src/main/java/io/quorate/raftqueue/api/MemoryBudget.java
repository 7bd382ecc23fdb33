package io.quorate.raftqueue.api;

/**
 * The memory of a node for messages on their way between its clients and the queues. Each direction
 * has its own part, so that consumers can always drain what publishers wait for, and a consumer
 * that does not read stops no publisher.
 *
 * @param input for what was read from clients and is not replicated yet
 * @param output for what has left its queue and is not sent yet
 */
public record MemoryBudget(MemoryPool input, MemoryPool output) {
  /** What a connection may hold in each direction without a reservation, and so without waiting. */
  public static final int SMALL_BYTES = 16 << 10;

  /** How long a drain waits for memory before it ends without the messages that are left. */
  public static final long DRAIN_WAIT_MS = 2_000;

  public static final MemoryBudget UNLIMITED = new MemoryBudget(Long.MAX_VALUE, Long.MAX_VALUE);

  public MemoryBudget(long inputBytes, long outputBytes) {
    this(new MemoryPool(inputBytes), new MemoryPool(outputBytes));
  }

  /**
   * A replica also holds what the other nodes have read, so the nodes of a cluster share the input.
   */
  public void shareAmong(int nodes) {
    input.divideBy(Math.max(1, nodes));
  }
}
