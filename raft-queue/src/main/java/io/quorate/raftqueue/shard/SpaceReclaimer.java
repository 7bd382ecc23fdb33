package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Returns the disk space of a replica's removed messages. They can be in page files, in snapshots
 * and in the log, so a round first compacts the pages, and then has one new snapshot replace the
 * rest. It needs no new entry, and so works during an alarm and while the replica sits out. It
 * belongs to one state. Event loop only.
 */
final class SpaceReclaimer {
  /** No snapshot is taken to free less. */
  private static final long MIN_GAIN_BYTES = 1 << 20;

  /** The open segment of the log stays, so a shorter log is unlikely to free anything. */
  private static final long MIN_LOG_BYTES = 8 << 20;

  /** Between two snapshots for small gains. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(9);

  private final EventLoop loop;
  private final MessageStore store;
  private final SnapshotFiles snapshots;

  // What the files on disk may still hold, counted from the last snapshot of this class.
  private long releasedBefore;
  private long peakBytes;
  private long loggedBytes;

  /** After a restore, nobody has counted what earlier snapshots keep. */
  private boolean isUncounted;

  private long loggedSinceRound;
  private long freedNanos;

  /** Whether a snapshot is still owed. Further compactions would only take more space. */
  private boolean owesSnapshot;

  private @Nullable Runnable afterCompaction;
  private CompletableFuture<Boolean> round = CompletableFuture.completedFuture(false);

  SpaceReclaimer(EventLoop loop, MessageStore store, SnapshotFiles snapshots, boolean isRestored) {
    this.loop = loop;
    this.store = store;
    this.snapshots = snapshots;
    this.isUncounted = isRestored;
    this.freedNanos = loop.nanoTime() - PAUSE_NANOS;
  }

  void onEntry(int bytes) {
    loggedBytes += bytes;
    loggedSinceRound += bytes;
  }

  void endBurst() {
    peakBytes = Math.max(peakBytes, storedBytes());
    Runnable next = afterCompaction;
    if (next != null && !store.isCompacting()) {
      afterCompaction = null;
      next.run();
    }
  }

  private long storedBytes() {
    return store.bytes() - store.shedBytes();
  }

  /** Begins a round unless one runs. Completes with true if a further one may free more at once. */
  CompletableFuture<Boolean> reclaim(RaftGroup group, Pages.Room room) {
    if (round.isDone()) {
      round = new CompletableFuture<>();
      long releasedAtStart = store.pages().releasedBytes();
      if (!owesSnapshot) {
        store.planCompaction(room);
      }
      boolean compacts = store.isCompacting();
      afterCompaction =
          () ->
              replaceSnapshots(
                  group, room, compacts && store.pages().releasedBytes() > releasedAtStart);
    }
    return round;
  }

  private void replaceSnapshots(RaftGroup group, Pages.Room room, boolean hasCompacted) {
    long released = store.pages().releasedBytes();
    long stored = storedBytes();
    // A busy log would soon take its files again.
    boolean freesLog = room.isScarce() || loggedSinceRound < MIN_GAIN_BYTES;
    long logged = freesLog ? loggedBytes : 0;
    long gain = Math.max(released - releasedBefore, peakBytes - stored);
    owesSnapshot |=
        hasCompacted
            || (store.sharesRecords() && snapshots.hasOldFormat())
            || isWorthASnapshot(gain, logged, room);
    loggedSinceRound = 0;
    if (!owesSnapshot || !fitsSnapshot(room.freeBytes() / 2)) {
      round.complete(false);
      return;
    }
    group
        .freeDiskSpace(gain, freesLog)
        .thenAcceptAsync(
            isFreed -> {
              if (isFreed) {
                releasedBefore = released;
                peakBytes = stored;
                loggedBytes -= logged;
                freedNanos = loop.nanoTime();
                isUncounted = false;
                owesSnapshot = false;
              }
              // Under load there is always a little more, which can wait.
              round.complete(isFreed && hasCompacted && gain >= room.bytes() / 4);
            },
            loop::execute);
  }

  private boolean fitsSnapshot(long bytes) {
    return store.residentBytes() <= bytes || store.snapshotBytes() <= bytes; // the first is cheap
  }

  private boolean isWorthASnapshot(long gain, long logged, Pages.Room room) {
    if (room.isScarce()) {
      return isUncounted || gain + logged >= MIN_GAIN_BYTES;
    }
    if (loop.nanoTime() - freedNanos < PAUSE_NANOS && gain < room.bytes() / 2) {
      return false;
    }
    // A busy log causes snapshots anyway, and its queues swing by more than the minimum.
    long minGain = Math.max(MIN_GAIN_BYTES, Math.max(snapshots.lastBytes(), loggedSinceRound) / 2);
    return isUncounted || gain + (logged >= MIN_LOG_BYTES ? logged : 0) >= minGain;
  }

  /** The state is replaced, or has failed. */
  void stop() {
    afterCompaction = null;
    round.complete(false);
  }
}
