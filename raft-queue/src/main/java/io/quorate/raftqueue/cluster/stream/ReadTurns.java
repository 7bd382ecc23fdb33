package io.quorate.raftqueue.cluster.stream;

import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;

/**
 * Bounds the memory of a node's reads from files and from other nodes. Few run at a time for each
 * replica. A result counts until its reader comes back with its cursor, or for some seconds: a
 * reader that is stalled for longer drops its blocks. Each read gets an equal share, and waits in
 * turn if the budget is used up all the same. Thread-safe.
 */
final class ReadTurns {
  /** Also bounds what waits before the confirms on a link. */
  static final int READS_PER_NODE = 3;

  private static final int HELD_TICKS = 3;
  private static final int MIN_READ_BYTES = 4 << 10;

  private record Held(long bytes, long tick) {}

  private record Turn(
      IntFunction<CompletableFuture<StreamRead>> read, CompletableFuture<StreamRead> result) {}

  private static final class Line {
    final ArrayDeque<Turn> waiting = new ArrayDeque<>();
    int running;
  }

  private final long maxBytes;
  private final Executor starter;
  private final Map<Integer, Line> lines = new HashMap<>();
  private final IdentityHashMap<StreamCursor, Held> held = new IdentityHashMap<>();
  private volatile long heldBytes;
  private long ticks;

  /**
   * @param starter starts the reads that had to wait
   */
  ReadTurns(long maxBytes, Executor starter) {
    this.maxBytes = maxBytes;
    this.starter = starter;
  }

  /**
   * @param node whose replica is read
   * @param read gets the bytes that it may read; does not block
   */
  CompletableFuture<StreamRead> take(int node, IntFunction<CompletableFuture<StreamRead>> read) {
    Turn turn = new Turn(read, new CompletableFuture<>());
    Line line;
    synchronized (this) {
      line = lines.computeIfAbsent(node, any -> new Line());
      if (!line.waiting.isEmpty() || !canStart(line)) {
        line.waiting.add(turn);
        return turn.result();
      }
      line.running++;
    }
    run(line, turn);
    return turn.result();
  }

  private boolean canStart(Line line) {
    return line.running < READS_PER_NODE && heldBytes < maxBytes;
  }

  private void run(Line line, Turn turn) {
    turn.read()
        .apply(share())
        .whenComplete(
            (read, failure) -> {
              synchronized (this) {
                line.running--;
                if (failure == null && !read.blocks().isEmpty()) {
                  Held bytes = new Held(bytes(read), ticks);
                  held.put(read.next(), bytes);
                  heldBytes += bytes.bytes();
                }
                startWaiting();
              }
              if (failure == null) {
                turn.result().complete(read);
              } else {
                turn.result().completeExceptionally(failure);
              }
            });
  }

  /** Half of it, since {@link BlockCutter} lets twice as much pass. */
  private synchronized int share() {
    long readers = held.size();
    for (Line line : lines.values()) {
      readers += line.waiting.size() + line.running;
    }
    return (int) Math.min(Query.MAX_BYTES, Math.max(MIN_READ_BYTES, maxBytes / readers / 2));
  }

  static long bytes(StreamRead read) {
    return read.blocks().stream().mapToLong(Block::length).sum();
  }

  private void startWaiting() {
    for (Line line : lines.values()) {
      while (!line.waiting.isEmpty() && canStart(line)) {
        Turn next = line.waiting.remove();
        line.running++;
        starter.execute(() -> run(line, next));
      }
    }
  }

  /** The reader of the result with this very cursor is done with its blocks. */
  void release(StreamCursor next) {
    if (heldBytes > 0) {
      synchronized (this) {
        Held released = held.remove(next);
        if (released != null) {
          heldBytes -= released.bytes();
          startWaiting();
        }
      }
    }
  }

  /** To be called every second. */
  synchronized void tick() {
    ticks++;
    if (heldBytes > 0) {
      held.values().removeIf(one -> one.tick() + HELD_TICKS <= ticks);
      heldBytes = held.values().stream().mapToLong(Held::bytes).sum();
      startWaiting();
    }
  }
}
