package io.quorate.raftqueue.raft.ratis.apply;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Keeps a follower from receiving entries faster than it applies them, since Ratis holds each in
 * memory until then. The follower delays its replies, which its leader takes for a slow network. It
 * waits only for committed entries, so the wait never depends on a reply. Thread-safe.
 */
public final class UnappliedAppends {
  /** A leader's short path can be so far ahead of the commit index that it tells. */
  static final long MAX_BYTES = 8 << 20;

  private record Append(long lastIndex, long bytes) {}

  private final LongSupplier appliedIndex;
  private final LongSupplier commitIndex;
  private final long maxDelayMs;
  private final ArrayDeque<Append> appends = new ArrayDeque<>();
  private long bytes;
  private volatile CompletableFuture<Boolean> room = CompletableFuture.completedFuture(true);

  public UnappliedAppends(LongSupplier appliedIndex, LongSupplier commitIndex, long maxDelayMs) {
    this.appliedIndex = appliedIndex;
    this.commitIndex = commitIndex;
    this.maxDelayMs = maxDelayMs;
  }

  /** The log has taken an append. Completes when the reply may be sent. */
  public CompletableFuture<Boolean> onAppended(long lastIndex, long appendBytes) {
    CompletableFuture<Boolean> awaited;
    synchronized (this) {
      while (!appends.isEmpty() && appends.getLast().lastIndex() >= lastIndex) {
        bytes -= appends.removeLast().bytes(); // sent again, or replaced
      }
      appends.add(new Append(lastIndex, appendBytes));
      bytes += appendBytes;
      if (!hasRoom() && room.isDone()) {
        room =
            new CompletableFuture<Boolean>()
                .completeOnTimeout(false, maxDelayMs, TimeUnit.MILLISECONDS);
      }
      awaited = room;
    }
    onApplied(); // the updater may have missed the new future
    return awaited;
  }

  /** The applied index has risen. */
  public void onApplied() {
    CompletableFuture<Boolean> awaited = room;
    if (!awaited.isDone() && hasRoom()) {
      awaited.complete(true);
    }
  }

  private synchronized boolean hasRoom() {
    long applied = appliedIndex.getAsLong();
    while (!appends.isEmpty() && appends.getFirst().lastIndex() <= applied) {
      bytes -= appends.removeFirst().bytes();
    }
    return bytes <= MAX_BYTES || applied >= commitIndex.getAsLong();
  }
}
