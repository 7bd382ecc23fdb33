package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.ratis.lease.Promise;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a leader from counting on a member that has lost its disk. Such a member has forgotten its
 * term, and would follow a leader that it has helped to replace.
 *
 * <p>An empty member therefore gets no entries, and grants no lease, until enough other members
 * have accepted a later append. Each majority with the empty member has one of them, so no newer
 * leader was elected with its lost vote. A new stream may lead to a new disk, and begins the check
 * again.
 *
 * <p>In a new group all members are empty. There the leader counts at once on those that have a
 * vote on their disks. Thread-safe.
 */
final class EmptyFollowerGuard {
  private static final Logger LOG = LoggerFactory.getLogger(EmptyFollowerGuard.class);

  /** A field of the reply that Ratis does not define. Earlier releases neither set nor read it. */
  private static final int NO_VOTE_FIELD = 1900;

  private final RatisGroup group;
  private final RaftServer.Division division;
  private final RaftPeerId follower;

  private volatile boolean isAdmitted;

  /** Holds for the first stream, which may open after a faster founder has completed a majority. */
  private boolean wasFounding;

  /** Whether the group was new when this stream opened. */
  private boolean admitsFounder;

  /** When the follower has first said on this stream that it is empty. */
  private @Nullable Long emptyNanos;

  EmptyFollowerGuard(RatisGroup group, RaftServer.Division division, RaftPeerId follower) {
    this.group = group;
    this.division = division;
    this.follower = follower;
    this.wasFounding = isFounding(division.getRaftLog());
  }

  /**
   * Returns whether the group has held elections and nothing else, so that all members are empty.
   */
  private static boolean isFounding(RaftLog log) {
    if (log.getLastCommittedIndex() >= 0) {
      return false;
    }
    // Each term begins with one entry that names the members.
    long term = 0;
    for (long index = 0; index < log.getNextIndex(); index++) {
      TermIndex entry = log.getTermIndex(index);
      if (entry == null || entry.getTerm() == term) {
        return false;
      }
      term = entry.getTerm();
    }
    return true;
  }

  /** The leader has tried to open a stream. */
  synchronized void onConnect() {
    emptyNanos = null;
    isAdmitted = division.getRaftConf().getPeer(follower) == null;
    admitsFounder = wasFounding || isFounding(division.getRaftLog());
    wasFounding = false;
  }

  /** Returns whether the follower may get a snapshot, or the first entry of the log. */
  boolean mayFill() {
    return isAdmitted;
  }

  static boolean isFromEmptyLog(AppendEntriesReplyProto reply) {
    return Promise.isMadeBy(reply) && reply.getNextIndex() == 0;
  }

  /** At the follower: marks the reply of a replica that has neither an entry nor a vote. */
  static AppendEntriesReplyProto mark(AppendEntriesReplyProto reply, Voting voting) {
    if (!isFromEmptyLog(reply) || voting.hasVoted()) {
      return reply;
    }
    UnknownFieldSet field = UnknownFieldSet.newBuilder().mergeVarintField(NO_VOTE_FIELD, 1).build();
    return reply.toBuilder().mergeUnknownFields(field).build();
  }

  /** Takes a reply on the current stream. Returns whether it counts. */
  synchronized boolean admit(AppendEntriesReplyProto reply) {
    if (isAdmitted || !Promise.isMadeBy(reply)) {
      return true;
    }
    if (!isFromEmptyLog(reply)
        || (admitsFounder && !reply.getUnknownFields().hasField(NO_VOTE_FIELD))) {
      isAdmitted = true;
      return true;
    }
    if (emptyNanos == null) {
      emptyNanos = System.nanoTime();
      LOG.info(
          "group {}: {} is empty, and gets the log when the other members confirm this leader",
          group.id(),
          follower);
    }
    isAdmitted = group.followers().confirmWithout(follower, division.getRaftConf(), emptyNanos);
    return isAdmitted;
  }
}
