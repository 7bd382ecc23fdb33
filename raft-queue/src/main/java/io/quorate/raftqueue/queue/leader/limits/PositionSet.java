package io.quorate.raftqueue.queue.leader.limits;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/** A set of positions that takes about two bits for each of them if they lie close together. */
final class PositionSet {
  private static final int BLOCK = 1_024;

  private final Map<Long, BitSet> blocks = new HashMap<>();

  void add(long position) {
    blocks.computeIfAbsent(position / BLOCK, block -> new BitSet()).set((int) (position % BLOCK));
  }

  boolean contains(long position) {
    BitSet block = blocks.get(position / BLOCK);
    return block != null && block.get((int) (position % BLOCK));
  }

  void remove(long position) {
    BitSet block = blocks.get(position / BLOCK);
    if (block != null) {
      block.clear((int) (position % BLOCK));
    }
  }

  void clear() {
    blocks.clear();
  }
}
