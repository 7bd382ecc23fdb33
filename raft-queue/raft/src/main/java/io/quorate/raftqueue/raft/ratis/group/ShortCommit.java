package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.apply.Applier;
import io.quorate.raftqueue.raft.ratis.apply.Leadership;
import io.quorate.raftqueue.raft.ratis.internals.ReplyExecutor;
import io.quorate.raftqueue.raft.ratis.internals.UpdaterSignal;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Counts the majority of a settled leader on the thread that has forced the log or read a reply,
 * and gives the entries to the {@link Applier}. Ratis would wake two more threads for each entry.
 * Whatever is not that simple is left to Ratis. Thread-safe.
 */
final class ShortCommit implements Applier.Log {
  private final RaftServer.Division division;
  private final RaftLog log;
  private final UpdaterSignal updater;
  private final Leadership leadership;
  private final Followers followers;
  private final Applier applier;

  /**
   * @param division has started
   */
  ShortCommit(
      RaftServer.Division division,
      UpdaterSignal updater,
      Leadership leadership,
      Followers followers,
      Applier applier) {
    this.division = division;
    this.log = division.getRaftLog();
    this.updater = updater;
    this.leadership = leadership;
    this.followers = followers;
    this.applier = applier;
  }

  /**
   * Returns what the log's thread does after each force.
   *
   * @param commit null for a group without the short path
   */
  static Runnable onForce(@Nullable ShortCommit commit, Runnable notifyRatis) {
    return () -> {
      ReplyExecutor.setCompletesAppends(true); // Ratis gives no other access to that thread
      if (commit == null || !commit.advance()) {
        notifyRatis.run();
      }
    };
  }

  /**
   * Commits what a majority has forced, the leader among them.
   *
   * @return false if Ratis has to look for itself
   */
  boolean advance() {
    // In this order. The members are then at least as new as the forced entries, and an epoch that
    // lasts until the applier looks at it shows that the replies belong to its term.
    long epoch = leadership.epoch();
    if (epoch == 0) {
      return false;
    }
    long forcedIndex = log.getFlushIndex();
    long majorityIndex = followers.majorityIndex(division.getRaftConf(), forcedIndex);
    if (majorityIndex == Followers.UNSETTLED) {
      return false;
    }
    if (majorityIndex > log.getLastCommittedIndex()) {
      applier.commitUpTo(majorityIndex, epoch, this);
    }
    return majorityIndex <= log.getLastCommittedIndex();
  }

  @Override
  public void commit(long term, long index) {
    try {
      log.updateCommitIndex(index, term, true);
      updater.onCommit();
    } catch (IllegalStateException e) {
      if (log.isOpened()) {
        throw e;
      }
    }
  }

  @Override
  public long commitIndex() {
    return log.getLastCommittedIndex();
  }

  @Override
  public void wakeUpdater() {
    updater.signal();
  }
}
