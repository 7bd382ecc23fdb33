package io.quorate.raftqueue.raft.ratis.apply;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Passes each committed entry to the state once, in the order of the log (decision 0058).
 *
 * <p>Entries come in two ways. Ratis's updater thread brings all of them. A leader's own entries
 * can come earlier, on the <em>short path</em>: the thread that completes the majority commits the
 * entry and passes it at once. The updater then finds a batch of entries that need no more work.
 *
 * <p>Invariant: the short path takes only the direct successor of the last entry that the state
 * has. So it never commits a change of the members, which Ratis must see. Thread-safe.
 */
public final class Applier {

  /** Ratis holds a proposal until its updater has passed it, and refuses too many. */
  private static final int MAX_AHEAD_ENTRIES = 256;

  private static final long MAX_AHEAD_BYTES = 8 << 20;

  /** The updater is woken at this part of the limits. Followers apply in the same batches. */
  private static final int WAKE_DIVISOR = 4;

  /** What the short path needs of Ratis. */
  public interface Log {
    /** Raises the commit index to an entry, if the log still has it with this term. */
    void commit(long term, long index);

    long commitIndex();

    void wakeUpdater();
  }

  /** An entry on its way into the leader's log. */
  public interface Proposal {
    ProposedEntry proposed();

    /** Null until the log has it. */
    @Nullable LogEntryProto logged();
  }

  private record Passed(long index, int bytes, CompletableFuture<Void> applied) {}

  private final Leadership leadership;
  private final LongSupplier updaterIndex;
  private final Consumer<Throwable> onFailure;
  private final Queue<Proposal> proposals = new ConcurrentLinkedQueue<>();

  /** Serializes the calls of apply, writeSnapshot and restore, and guards the fields below. */
  private final ReentrantLock lock = new ReentrantLock();

  /** Entries that took the short path, and that the updater has not brought yet. */
  private final ArrayDeque<Passed> ahead = new ArrayDeque<>();

  private long aheadBytes;
  private boolean hasFailed;
  private volatile long passedIndex = -1;
  private final AtomicLong passedBytes = new AtomicLong();

  /**
   * @param updaterIndex the last entry of any kind that the updater has handled
   */
  public Applier(Leadership leadership, LongSupplier updaterIndex, Consumer<Throwable> onFailure) {
    this.leadership = leadership;
    this.updaterIndex = updaterIndex;
    this.onFailure = onFailure;
  }

  /** Called in the order of the log, and takes no lock. */
  public void onProposal(Proposal proposal) {
    proposals.add(proposal);
  }

  /**
   * Commits and passes the leader's own entries up to an index.
   *
   * @param epoch in which the majority was counted
   */
  public void commitUpTo(long majorityIndex, long epoch, Log log) {
    lock.lock();
    try {
      while (commitNext(majorityIndex, epoch, log)) {
        if (ahead.size() >= MAX_AHEAD_ENTRIES / WAKE_DIVISOR
            || aheadBytes >= MAX_AHEAD_BYTES / WAKE_DIVISOR) {
          log.wakeUpdater();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean commitNext(long majorityIndex, long epoch, Log log) {
    Proposal next = nextProposal();
    LogEntryProto entry = next == null ? null : next.logged();
    if (next == null
        || entry == null
        || hasFailed
        || !next.proposed().isRegistered()
        || next.proposed().epoch() != epoch
        || entry.getIndex() > majorityIndex
        || entry.getIndex() != appliedIndex() + 1
        || ahead.size() >= MAX_AHEAD_ENTRIES
        || aheadBytes + next.proposed().getContent().size() > MAX_AHEAD_BYTES) {
      return false;
    }
    log.commit(entry.getTerm(), entry.getIndex());
    if (log.commitIndex() < entry.getIndex()) {
      return false;
    }
    CompletableFuture<Void> applied;
    try {
      applied = pass(entry, next.proposed());
    } catch (RuntimeException | Error e) {
      applied = CompletableFuture.failedFuture(e);
    }
    ahead.add(new Passed(entry.getIndex(), next.proposed().getContent().size(), applied));
    aheadBytes += next.proposed().getContent().size();
    applied.thenRun(() -> next.proposed().applied().complete(null));
    return true;
  }

  /** Returns the first proposal of the current epoch that the state does not have. */
  private @Nullable Proposal nextProposal() {
    for (Proposal next = proposals.peek(); next != null; next = proposals.peek()) {
      LogEntryProto entry = next.logged();
      if (next.proposed().epoch() == leadership.epoch()
          && (entry == null || entry.getIndex() > passedIndex)) {
        return next;
      }
      proposals.remove();
    }
    return null;
  }

  /**
   * Takes an entry from the updater. The future completes when the state contains the entry.
   *
   * @param proposed null unless this replica has proposed the entry and still leads
   */
  public CompletableFuture<Void> apply(LogEntryProto entry, @Nullable ProposedEntry proposed) {
    lock.lock();
    try {
      Passed first = ahead.peek();
      if (first != null && first.index() == entry.getIndex()) {
        aheadBytes -= ahead.remove().bytes();
        return first.applied();
      }
      if (hasFailed) {
        throw new IllegalStateException("an earlier entry has failed");
      }
      return pass(entry, proposed);
    } finally {
      nextProposal();
      lock.unlock();
    }
  }

  private CompletableFuture<Void> pass(LogEntryProto entry, @Nullable ProposedEntry proposed) {
    ByteBuffer bytes = EntryBytes.of(entry.getStateMachineLogEntry().getLogData());
    passedIndex = entry.getIndex();
    passedBytes.addAndGet(bytes.remaining());
    try {
      return leadership.apply(entry.getTerm(), entry.getIndex(), bytes, proposed);
    } catch (RuntimeException | Error e) {
      hasFailed = true;
      onFailure.accept(e);
      throw e;
    }
  }

  /** Returns the last entry that the state has got, or that is not for the state. */
  public long appliedIndex() {
    return Math.max(passedIndex, updaterIndex.getAsLong());
  }

  /** Returns the bytes of all entries that were passed since the process started. */
  public long passedBytes() {
    return passedBytes.get();
  }

  /** Calls the state between two entries. */
  public <T> T betweenEntries(Supplier<T> call) {
    lock.lock();
    try {
      return call.get();
    } finally {
      lock.unlock();
    }
  }

  /** Replaces the state's content. */
  public interface Restore {
    void run() throws IOException;
  }

  /** Replaces the state by one that ends with an index. Called by the updater, or before it. */
  public void restore(long index, Restore restore) throws IOException {
    lock.lock();
    try {
      restore.run();
      ahead.clear();
      aheadBytes = 0;
      passedIndex = index;
    } finally {
      lock.unlock();
    }
  }
}
