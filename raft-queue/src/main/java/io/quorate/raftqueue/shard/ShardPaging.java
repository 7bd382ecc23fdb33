package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.MessageStore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Keeps the loaded messages of one replica within the node's {@link PageBudget}. Event loop only,
 * except {@link Restore}, {@link #onEntryQueued} and {@link #awaitRoom}.
 */
final class ShardPaging {

  /** Keeps a burst short. */
  private static final int MAX_CHUNKS_PER_TURN = 16;

  /** So much may be read together however short memory is, or the consumers could not free it. */
  private static final long MIN_READ_BYTES = 64 << 10;

  private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int RETRY_RECORDS = 1_000;

  /** Of the entries that wait for the event loop, or that it has applied in the current burst. */
  private static final long MAX_UNCOUNTED_BYTES = 8 << 20;

  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LOOK_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final AtomicLong uncountedBytes = new AtomicLong();
  private final LongSupplier nanoClock;
  private final EventLoop loop;
  private final PageBudget budget;

  /** This replica's bytes in the budget. */
  private long countedBytes;

  /** Whether a write has failed; nothing is written until {@link #retryAt}. */
  private boolean backingOff;

  private long retryAt;

  private long sweptAt;
  private volatile boolean needsSweep;

  private long bytesOfBurst;
  private long largestOfBurst;
  private volatile boolean isDiskBehind;

  ShardPaging(EventLoop loop, PageBudget budget) {
    this.loop = loop;
    this.nanoClock = loop::nanoTime;
    this.budget = budget;
    this.sweptAt = loop.nanoTime();
  }

  void onEntryQueued(int bytes) {
    uncountedBytes.addAndGet(bytes);
  }

  void onEntryApplied(int bytes) {
    bytesOfBurst += bytes;
    largestOfBurst = Math.max(largestOfBurst, bytes);
  }

  /** Whether the event loop and the page files keep up with the entries. */
  boolean hasRoom() {
    return uncountedBytes.get() <= MAX_UNCOUNTED_BYTES && !isDiskBehind;
  }

  /** No alarm stops a replica that catches up, or that reads its log after a start. */
  void awaitRoom() {
    for (long waited = 0; !hasRoom() && waited < MAX_WAIT_NANOS; waited += LOOK_NANOS) {
      LockSupport.parkNanos(LOOK_NANOS);
    }
  }

  /** A replica that has failed discards its entries. */
  void endFailedBurst() {
    isDiskBehind = false;
    needsSweep = false;
    forgetBurst();
  }

  private void forgetBurst() {
    if (bytesOfBurst > 0) {
      uncountedBytes.addAndGet(-bytesOfBurst);
      bytesOfBurst = 0;
      largestOfBurst = 0;
    }
  }

  /** Pages out the messages that only wait, and those beyond the budget. */
  void endBurst(MessageStore store) {
    budget.onLargest(Math.max(largestOfBurst, store.pollLargestRead()), nanoClock);
    sweepIfDue(store);
    count(store);
    long aheadBytes = budget.readAheadBytes() / (budget.isExceeded() ? 4 : 1);
    pageOut(store);
    // Messages must not arrive faster than they leave.
    store.allowReads(
        Math.max(MIN_READ_BYTES, aheadBytes),
        budget.isExceededBy(countedBytes) ? MIN_READ_BYTES : budget.readingBytes());
    isDiskBehind =
        store.writingBytes() >= budget.writingBytes()
            && budget.isFarExceededWith(store.writingBytes());
    forgetBurst();
  }

  private void sweepIfDue(MessageStore store) {
    needsSweep = store.needsSweep() && budget.isWorthSweeping(store.pageableBytes());
    if (needsSweep && loop.nanoTime() - sweptAt >= SWEEP_NANOS) {
      sweptAt = loop.nanoTime();
      store.sweep();
    }
  }

  private void pageOut(MessageStore store) {
    if (store.pollWriteFailure()) {
      backOff();
    }
    if (backingOff) {
      if (loop.nanoTime() - retryAt < 0) {
        return;
      }
      backingOff = false;
    }
    int chunks = 0;
    while ((budget.isExceededBy(evictableBytes(store)) || store.hasUnneeded())
        && store.writingBytes() < budget.writingBytes()) {
      if (chunks++ == MAX_CHUNKS_PER_TURN) {
        loop.execute(() -> {}); // continues in the next burst
        break;
      }
      if (!store.pageOut(budget.readAheadBytes())) {
        if (store.pollWriteFailure()) {
          backOff();
        }
        break;
      }
      count(store);
    }
    store.compact();
  }

  private void backOff() {
    backingOff = true;
    retryAt = loop.nanoTime() + RETRY_NANOS;
  }

  private static long evictableBytes(MessageStore store) {
    return store.pageableBytes() - store.writingBytes();
  }

  private void count(MessageStore store) {
    long bytes = evictableBytes(store);
    budget.add(bytes - countedBytes);
    countedBytes = bytes;
  }

  /** Writes messages to pages that the next snapshot would have to contain otherwise. */
  void writeForSnapshot(MessageStore store, Runnable then) {
    if (backingOff) {
      then.run();
      return;
    }
    // The other half is for chunks that have to leave memory meanwhile.
    store.writeForSnapshot(Math.max(1, budget.writingBytes() / 2), then);
  }

  /** Whether a burst of this replica may page out messages. Any thread. */
  boolean isBurstNeeded(long pageableBytes) {
    return needsSweep || budget.isExceededBy(pageableBytes);
  }

  Restore beginRestore() {
    return new Restore();
  }

  /**
   * Keeps a state within the budget while it is restored, beside the state in use. On the restoring
   * thread.
   */
  final class Restore {
    private long restoredBytes;

    /** Records until the next attempt, after a write has failed. */
    private int recordsToSkip;

    void onRecord(ShardState state) {
      budget.add(state.store().pageableBytes() - restoredBytes);
      restoredBytes = state.store().pageableBytes();
      if (recordsToSkip > 0) {
        recordsToSkip--;
      } else if (budget.isExceededBy(restoredBytes)
          && !state.store().pageOutNow(budget.readAheadBytes())) {
        recordsToSkip = RETRY_RECORDS;
      }
    }

    /** The state is in use now, or the restore has failed. */
    void end() {
      budget.add(-restoredBytes);
      restoredBytes = 0;
    }
  }
}
