package io.quorate.raftqueue.api.memory;

/**
 * The memory of a node for messages on their way between its clients and the queues. Each direction
 * has its own part, so that consumers can always drain what publishers wait for, and a consumer
 * that does not read stops no publisher.
 *
 * @param input for what was read from clients and is not replicated yet
 * @param output for what has left its queue and is not sent yet
 * @param imports for files of definitions, whose work takes too long for publishers to wait
 */
public record MemoryBudget(MemoryPool input, MemoryPool output, MemoryPool imports) {
  /** What a connection may hold in each direction without a reservation, and so without waiting. */
  public static final int SMALL_BYTES = 16 << 10;

  /** How long a queue lets a drain wait for memory. Then its consumer has to ask again. */
  public static final long DRAIN_WAIT_MS = 2_000;

  public static final MemoryBudget UNLIMITED = new MemoryBudget(Long.MAX_VALUE, Long.MAX_VALUE);

  public MemoryBudget(long inputBytes, long outputBytes) {
    this(new MemoryPool(inputBytes), new MemoryPool(outputBytes), new MemoryPool(inputBytes / 4));
  }

  /**
   * A replica also holds what the other nodes have read, so the nodes of a cluster share the input.
   *
   * @param stalledBytes wait for shards that confirm nothing. They stay on this node, so they may
   *     take the rest of its input
   */
  public void shareAmong(int nodes, long stalledBytes) {
    input.divideBy(Math.max(1, nodes), stalledBytes);
  }
}
