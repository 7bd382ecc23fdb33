package io.quorate.raftqueue.raft.ratis.group;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Tells Ratis which entries a follower has accepted, and the follower which of them are committed.
 * Thread-safe.
 */
final class Acknowledgements {
  private final StreamLogAppender appender;
  private final FollowerInfo follower;
  private final LeaderState leader;
  private final RatisGroup group;

  /** Latest index for {@link #announceCommit}; -1 for none. */
  private volatile long announcedCommit = -1;

  Acknowledgements(StreamLogAppender appender, RatisGroup group) {
    this.appender = appender;
    this.follower = appender.getFollower();
    this.leader = appender.getLeaderState();
    this.group = group;
  }

  void onAccepted(AppendEntriesReplyProto reply) {
    long reported = commitIndexOf(reply);
    leader.onFollowerCommitIndex(follower, reported);
    // A follower refuses copies of what it has committed. If its first reply to these entries
    // was lost, only its commit index says that it has them.
    long committed = Math.min(reported, appender.getRaftLog().getLastCommittedIndex());
    long matched = Math.max(reply.getMatchIndex(), committed);
    if (follower.updateMatchIndex(matched)) {
      follower.updateNextIndex(matched + 1);
      if (!group.commitAtOnce()
          || group.handoff().isTransferring()
          || leader.isFollowerBootstrapping(follower)) {
        leader.onFollowerSuccessAppendEntries(follower);
      }
    } else if (group.handoff().isTransferring()) {
      // The target still follows, so it has lost or ignored the request to start an election.
      // This call makes Ratis send the request again.
      leader.onFollowerSuccessAppendEntries(follower);
    }
  }

  /**
   * A follower that has restarted reports its snapshot's index until an append has told it more. If
   * that index is before this log, it would get a snapshot although it may lack only a few entries.
   */
  private long commitIndexOf(AppendEntriesReplyProto reply) {
    long index = reply.getFollowerCommit();
    return index >= appender.getRaftLog().getStartIndex() ? index : RaftLog.INVALID_LOG_INDEX;
  }

  /**
   * Sends a commit index to the follower as soon as the follower has acknowledged the entries up to
   * it. A heartbeat that is sent earlier would not contain it.
   */
  void announceCommit(long commitIndex) {
    announcedCommit = commitIndex;
    sendAnnouncedCommit();
  }

  void sendAnnouncedCommit() {
    long index = announcedCommit;
    if (follower.getCommitIndex() < index
        && follower.getMatchIndex() >= index
        && !appender.hasPendingDataRequests()) {
      appender.triggerHeartbeat();
    }
  }

  long announcedCommit() {
    return announcedCommit;
  }
}
