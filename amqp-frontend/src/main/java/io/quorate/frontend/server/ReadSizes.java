package io.quorate.frontend.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;

/**
 * Reads little at a time while the node's memory is used up. A connection keeps its last read while
 * it waits, and a thousand full reads would be more than the budget of a small node.
 */
final class ReadSizes extends AdaptiveRecvByteBufAllocator {
  private static final int SHORT_READ_BYTES = MemoryBudget.SMALL_BYTES / 2;

  /** As Netty's sockets have it by default. */
  private static final int READS_IN_ONE_GO = 16;

  private final MemoryPool memory;

  ReadSizes(MemoryPool memory) {
    this.memory = memory;
    maxMessagesPerRead(READS_IN_ONE_GO);
  }

  @Override
  @SuppressWarnings("deprecation") // Netty's interface demands this type
  public Handle newHandle() {
    return new DelegatingHandle(super.newHandle()) {
      @Override
      public ByteBuf allocate(ByteBufAllocator buffers) {
        return buffers.ioBuffer(memory.isUsedUp() ? Math.min(guess(), SHORT_READ_BYTES) : guess());
      }
    };
  }
}
