package io.quorate.raftqueue.queue.storage;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Finds the chunks that only wait, so that memory does not follow a backlog. It measures time in
 * sweeps, of which its owner makes about one each second. For one thread.
 */
final class IdleChunks {

  /**
   * The first chunk of a queue ends at this size, because it stays in memory. A smaller last chunk
   * stays too: a page for each few messages would take much of the memory that it frees.
   */
  static final long HEAD_BYTES = 16 << 10;

  /** A consumer that keeps up gets a message within so many sweeps, and no page has to have it. */
  private static final int FULL_SWEEPS = 1;

  /** A chunk that is being filled or delivered stays so long, because its clients may be slow. */
  private static final int USED_SWEEPS = 10;

  private final ArrayDeque<ChunkKey> found = new ArrayDeque<>();
  private int sweeps;

  /** No chunk is kept beyond this sweep. */
  private int lastKept = -1;

  void onAdded(Chunk chunk) {
    keep(chunk, chunk.grows() ? USED_SWEEPS : FULL_SWEEPS);
  }

  void onUsed(Chunk chunk) {
    keep(chunk, USED_SWEEPS);
  }

  private void keep(Chunk chunk, int moreSweeps) {
    chunk.keptUntil = sweeps + moreSweeps;
    lastKept = Math.max(lastKept, chunk.keptUntil);
  }

  void onUsed(ReadBuffer buffer) {
    buffer.keptUntil = sweeps + USED_SWEEPS;
    lastKept = Math.max(lastKept, buffer.keptUntil);
  }

  /** Returns how many sweeps there have been. */
  int sweeps() {
    return sweeps;
  }

  /** Whether a later sweep can find a chunk. */
  boolean needsSweep() {
    return sweeps <= lastKept;
  }

  void sweep(ResidentQueues queues) {
    sweeps++;
    found.clear();
    queues.forEachWith(2 * HEAD_BYTES, this::sweep);
    if (!found.isEmpty()) {
      lastKept = Math.max(lastKept, sweeps); // their writes may fail
    }
  }

  private void sweep(QueueMessages queue) {
    for (Chunk chunk : queue.index().resident()) {
      if (isIdle(chunk)) {
        found.add(new ChunkKey(queue, chunk.first));
      }
    }
  }

  private boolean isIdle(Chunk chunk) {
    return chunk.resident
        && !chunk.writing
        && chunk.keptUntil < sweeps
        && !(chunk.grows() && chunk.bytes < HEAD_BYTES)
        && chunk.queue.index().upTo(chunk.first - 1) != null;
  }

  /** The next chunk of the last sweep that is still idle, or null. */
  @Nullable Chunk peek() {
    for (ChunkKey key = found.peek(); key != null; key = found.peek()) {
      Chunk chunk = key.queue().index().at(key.first());
      if (chunk != null && isIdle(chunk)) {
        return chunk;
      }
      found.remove();
    }
    return null;
  }
}
