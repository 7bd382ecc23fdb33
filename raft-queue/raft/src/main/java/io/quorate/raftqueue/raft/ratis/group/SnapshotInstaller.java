package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.function.CheckedConsumer;
import org.apache.ratis.util.function.CheckedRunnable;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a follower's log, members and state by a leader's snapshot. Ratis receives the files.
 * This class adds what Ratis leaves out (docs/contributing/ratis.md):
 *
 * <ul>
 *   <li>A log that has the snapshot's last entry stays, and needs no snapshot. Any other log is
 *       discarded as a whole.
 *   <li>The members change only with an installed snapshot, and hold until the log names others.
 *   <li>A snapshot that arrives while the state reads an earlier one is read afterwards.
 * </ul>
 *
 * Thread-safe.
 */
public final class SnapshotInstaller {
  private static final long MAX_WAIT_S = 60;

  private final RatisGroup group;
  private final SnapshotStore snapshots;

  /** Held while the directory of the snapshots is replaced or read. Taken before Ratis's locks. */
  private final Object lock = new Object();

  /** The last chunk of a snapshot, while Ratis handles it. */
  private @Nullable InstallSnapshotRequestProto arriving;

  /** The last chunk of an installed snapshot that the state has not begun to read. */
  private @Nullable InstallSnapshotRequestProto unread;

  private volatile TermIndex installed = TermIndex.INITIAL_VALUE;
  private volatile boolean isRestoring;

  SnapshotInstaller(RatisGroup group, SnapshotStore snapshots) {
    this.group = group;
    this.snapshots = snapshots;
  }

  /** Returns whether the state has yet to read the installed snapshot. */
  boolean isRestoring() {
    return isRestoring;
  }

  /** Returns the last entry of the newest snapshot. Ratis knows an installed one only later. */
  TermIndex lastEntry() {
    GroupSnapshot latest = snapshots.getLatestSnapshot();
    TermIndex received = installed;
    return latest != null && latest.getIndex() > received.getIndex()
        ? latest.getTermIndex()
        : received;
  }

  private static TermIndex lastEntry(InstallSnapshotRequestProto request) {
    return TermIndex.valueOf(request.getSnapshotChunk().getTermIndex());
  }

  /**
   * Lets this replica store a snapshot of its own, while none is installed.
   *
   * @return false, without running the step, if an installed snapshot is newer or not yet read
   */
  boolean unlessOvertaken(long index, CheckedRunnable<IOException> step) throws IOException {
    synchronized (lock) {
      if (isRestoring || lastEntry().getIndex() > index) {
        return false;
      }
      step.run();
      return true;
    }
  }

  /** Handles a chunk. May block. */
  public InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
    RaftServer.Division division = group.machine().division();
    TermIndex last = lastEntry(request);
    if (!division.getInfo().isLeader() && division.getRaftLog().contains(last)) {
      // A snapshot has only committed entries. Ratis now replies that it is installed already.
      division.getRaftLog().updateCommitIndex(last.getIndex(), last.getTerm(), false);
      group.wakeUpdater();
    }
    if (!request.getSnapshotChunk().getDone()) {
      return passToRatis(request);
    }
    synchronized (lock) {
      // The updater ends a reload by clearing the request for it, and would clear a new one too.
      await("the end of a reload", () -> isRestoring || !RatisInternals.isReloading(division));
      return group.appendTurns().betweenAppends(() -> installLastChunk(request));
    }
  }

  private InstallSnapshotReplyProto installLastChunk(InstallSnapshotRequestProto request)
      throws IOException {
    TermIndex before = installed;
    arriving = request;
    try {
      InstallSnapshotReplyProto reply = passToRatis(request);
      if (!installed.equals(before)) {
        group.checkLog(installed.getIndex() + 1);
      }
      return reply;
    } catch (IOException | RuntimeException e) {
      if (!installed.equals(before)) {
        group.reportLogFailure(e); // only a start can tell what is on the disk
      }
      throw e;
    } finally {
      arriving = null;
    }
  }

  /** Ratis would take the members from any chunk, also from that of a deposed leader. */
  private InstallSnapshotReplyProto passToRatis(InstallSnapshotRequestProto request)
      throws IOException {
    return group
        .machine()
        .division()
        .getRaftServer()
        .installSnapshot(request.toBuilder().clearLastRaftConfigurationLogEntryProto().build());
  }

  /** Ratis has accepted the last chunk, holds its lock, and is about to install the snapshot. */
  void prepare() throws IOException {
    InstallSnapshotRequestProto request = Objects.requireNonNull(arriving, "within install");
    RaftServer.Division division = group.machine().division();
    RaftLog log = division.getRaftLog();
    TermIndex last = lastEntry(request);
    // Ratis drops the writes that wait, and does not wait for the one that has begun.
    await(
        "the writes of the log",
        () -> group.appendTurns().areWritten() && log.getFlushIndex() >= log.getNextIndex() - 1);
    if (log.contains(last)) {
      throw new IOException("the log has reached the snapshot " + last + " meanwhile");
    }
    if (request.getSnapshotChunk().getFileChunksCount() == 0) {
      snapshots.receiveCopy(request.getSnapshotChunk());
    }
    group.floor().onSnapshot(last);
    isRestoring = true;
    installed = last;
    unread = request;
    if (log.getNextIndex() > last.getIndex()) {
      // Ratis purges only the segments that end within the snapshot.
      log.truncate(last.getIndex()).orTimeout(MAX_WAIT_S, TimeUnit.SECONDS).join();
    }
    snapshots.forceReceived();
    VoteFiles.writeMembers(snapshots.logDirectory(), members(request));
    RatisInternals.forgetMembersFrom(division, last.getIndex());
    RatisInternals.addMembers(division, members(request));
  }

  /**
   * The leader sends its latest members, which may be from an entry after the snapshot. With that
   * index, the next append would take the replica back to the members from before the snapshot.
   */
  private static LogEntryProto members(InstallSnapshotRequestProto request) {
    return request.getLastRaftConfigurationLogEntryProto().toBuilder()
        .setIndex(lastEntry(request).getIndex())
        .build();
  }

  /**
   * Lets the state read installed snapshots until it has the newest one. The updater's thread.
   *
   * @param onEnd runs before a further snapshot can be installed
   */
  void restore(CheckedConsumer<GroupSnapshot, IOException> read, Runnable onEnd)
      throws IOException {
    while (true) {
      GroupSnapshot snapshot;
      synchronized (lock) {
        InstallSnapshotRequestProto request = unread;
        if (request == null) {
          onEnd.run();
          isRestoring = false;
          return;
        }
        unread = null;
        // Again, because the updater may have stored the members of an old entry meanwhile.
        VoteFiles.writeMembers(snapshots.logDirectory(), members(request));
        snapshot = snapshots.holdInstalled();
      }
      read.accept(snapshot);
      snapshots.releaseInstalled();
    }
  }

  private void await(String what, CheckedSupplier<Boolean, IOException> condition)
      throws IOException {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(MAX_WAIT_S);
    while (!condition.get()) {
      if (group.isClosed() || System.nanoTime() - endNanos > 0) {
        throw new IOException("the snapshot has waited in vain for " + what);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }
}
