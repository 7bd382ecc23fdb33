package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.ratis.group.GroupMembers;
import io.quorate.raftqueue.raft.ratis.group.LogSurvey;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageMetadata;

/**
 * Votes for a candidate whose addition this replica has missed. Ratis refuses such a candidate,
 * although it may be the only one with all committed entries. The candidate counts the votes by its
 * own members, which is safe because a voter that has lost entries goes by its {@code
 * ReplicaFloor}.
 */
public final class UnknownCandidates {
  private UnknownCandidates() {}

  /**
   * Returns the answer to a request for a vote or pre-vote that Ratis has answered already.
   *
   * @throws IOException if the vote cannot be written
   */
  public static RequestVoteReplyProto reconsider(
      RatisGroup group, RequestVoteRequestProto request, RequestVoteReplyProto reply)
      throws IOException {
    RaftServer.Division division = group.machine().division();
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    if (reply.getServerReply().getSuccess()
        || LogSurvey.isQuestion(request.getServerRequest())
        || division.getRaftConf().getCurrentPeers().stream()
            .anyMatch(peer -> peer.getId().equals(candidate))) {
      return reply;
    }
    synchronized (division) {
      if (!isBehind(group, TermIndex.valueOf(request.getCandidateLastEntry()))
          || !(request.getPreVote() || vote(division, candidate, request.getCandidateTerm()))) {
        return reply;
      }
      RequestVoteReplyProto.Builder granted = reply.toBuilder();
      granted.setTerm(division.getInfo().getCurrentTerm()).getServerReplyBuilder().setSuccess(true);
      return granted.build();
    }
  }

  /** Only a later log can have an addition that this replica lacks. */
  private static boolean isBehind(RatisGroup group, TermIndex ofCandidate) {
    DivisionInfo info = group.machine().division().getInfo();
    return info.getLifeCycleState().isRunning()
        && !info.isLeader()
        && mayHaveMissedAnAddition(group.members())
        && ofCandidate.compareTo(group.lastEntry()) > 0;
  }

  /**
   * An only voter makes each change itself. A replica that is not in the group is still getting its
   * copy, so even a removed member can have a later log.
   */
  private static boolean mayHaveMissedAnAddition(GroupMembers members) {
    return members.includeSelf() ? members.all().size() > 1 : members.listens();
  }

  /** A candidate repeats its request if the answer was withheld or lost. */
  private static boolean vote(RaftServer.Division division, RaftPeerId candidate, long term)
      throws IOException {
    if (term > division.getInfo().getCurrentTerm()) {
      RatisInternals.voteInNewTerm(division, candidate, term);
    }
    RaftStorageMetadata stored = division.getRaftLog().loadMetadata();
    return stored.getTerm() == term && candidate.equals(stored.getVotedFor());
  }
}
