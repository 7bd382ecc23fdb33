package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Returns the disk space of a replica's removed messages. They can be in page files, in snapshots
 * and in the log, so a round first compacts the pages, and then has one new snapshot replace the
 * rest. It needs no new entry, and so works during an alarm and while the replica sits out. It
 * belongs to one state. Event loop only.
 *
 * <p>An erasure takes the same steps, but leaves no removed message in any file, however little
 * space that frees. One erasure pays all {@link ErasureDebt} from before it began.
 */
final class SpaceReclaimer {
  /** No snapshot is taken to free less. */
  private static final long MIN_GAIN_BYTES = 1 << 20;

  /** The open segment of the log stays, so a shorter log is unlikely to free anything. */
  private static final long MIN_LOG_BYTES = 8 << 20;

  /** Between two snapshots for small gains. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(9);

  /** Between two erasures, so that each pays for many requests. */
  private static final long ERASURE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Followers get this time to take the entries that are about to be erased. */
  private static final long FOLLOWERS_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** An erasure that has begun by ending the log's file. */
  private static final class Erasure {
    final long requests;
    final long beganNanos;
    final CompletableFuture<Long> logEnd;
    boolean hasBegunPages;

    Erasure(long requests, long beganNanos, CompletableFuture<Long> logEnd) {
      this.requests = requests;
      this.beganNanos = beganNanos;
      this.logEnd = logEnd;
    }
  }

  private final EventLoop loop;
  private final ErasureDebt debt;
  private final Supplier<CompletableFuture<?>> requestEntry;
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

  private @Nullable Erasure erasure;
  private long erasedNanos;
  private CompletableFuture<?> requestedEntry = CompletableFuture.completedFuture(null);

  private @Nullable Runnable afterCompaction;
  private CompletableFuture<Boolean> round = CompletableFuture.completedFuture(false);

  /**
   * @param requestEntry has the shard's leader append an entry without effect
   */
  SpaceReclaimer(
      EventLoop loop,
      MessageStore store,
      SnapshotFiles snapshots,
      ErasureDebt debt,
      Supplier<CompletableFuture<?>> requestEntry,
      boolean isRestored) {
    this.debt = debt;
    this.requestEntry = requestEntry;
    this.erasedNanos = loop.nanoTime() - ERASURE_PAUSE_NANOS;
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
  CompletableFuture<Boolean> reclaim(RaftGroup group, Pages.Room room, long appliedIndex) {
    if (round.isDone()) {
      round = new CompletableFuture<>();
      advanceErasure(group, appliedIndex);
      long releasedAtStart = store.pages().releasedBytes();
      // A follower that catches up can hold back an ordinary snapshot for long.
      if (!owesSnapshot || (erasure != null && erasure.hasBegunPages && !room.isScarce())) {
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

  private void advanceErasure(RaftGroup group, long appliedIndex) {
    long nowNanos = loop.nanoTime();
    Erasure current = erasure;
    if (current == null) {
      // A replica that is behind may have yet to remove the messages.
      if (debt.isOwed() && group.hasData() && nowNanos - erasedNanos >= ERASURE_PAUSE_NANOS) {
        erasure = new Erasure(debt.requests(), nowNanos, group.endLogFile());
      }
      return;
    }
    long waitedNanos = nowNanos - current.beganNanos;
    if (current.hasBegunPages || !current.logEnd.isDone() || waitedNanos < FOLLOWERS_NANOS) {
      return;
    }
    if (current.logEnd.isCompletedExceptionally()) {
      erasure = null;
    } else if (appliedIndex >= current.logEnd.join()) {
      current.hasBegunPages = true;
      store.beginErasure();
    } else if (waitedNanos >= ERASURE_PAUSE_NANOS) {
      erasure = null; // a new leader may have replaced the end of the log
    } else if (requestedEntry.isDone()) {
      // A snapshot ends with an entry of the state, and the file may end with one of Raft itself.
      requestedEntry = requestEntry.get();
    }
  }

  private void replaceSnapshots(RaftGroup group, Pages.Room room, boolean hasCompacted) {
    long released = store.pages().releasedBytes();
    long stored = storedBytes();
    // A busy log would soon take its files again.
    boolean freesLog = room.isScarce() || loggedSinceRound < MIN_GAIN_BYTES;
    long logged = freesLog ? loggedBytes : 0;
    long gain = Math.max(released - releasedBefore, peakBytes - stored);
    Erasure ending =
        erasure != null
                && erasure.hasBegunPages
                && store.erasure() != MessageStore.Erasure.UNFINISHED
            ? erasure
            : null;
    owesSnapshot |=
        hasCompacted
            || ending != null
            || (store.sharesRecords() && snapshots.hasOldFormat())
            || isWorthASnapshot(gain, logged, room);
    loggedSinceRound = 0;
    if (!owesSnapshot || !fitsSnapshot(room.freeBytes() / 2)) {
      round.complete(false);
      return;
    }
    CompletableFuture<Boolean> freed =
        ending == null
            ? group.freeDiskSpace(gain, freesLog)
            : group.eraseUpTo(ending.logEnd.join());
    freed.thenAcceptAsync(
        isFreed -> {
          if (isFreed && ending != null) {
            endErasure(ending);
          }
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

  private void endErasure(Erasure ended) {
    erasure = null;
    erasedNanos = loop.nanoTime();
    if (store.erasure() == MessageStore.Erasure.COMPLETE) {
      debt.pay(ended.requests);
    }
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
