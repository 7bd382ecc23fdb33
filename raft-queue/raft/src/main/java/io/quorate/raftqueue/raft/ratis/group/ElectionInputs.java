package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.election.Election;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;

/** Shows a Ratis division and the links of its node to the {@link Election}. Thread-safe. */
record ElectionInputs(RatisGroup group, PeerPings pings) implements Election.Replica {
  @Override
  public Election.Role role() {
    RaftPeerRole role = group.machine().division().getInfo().getCurrentRole();
    if (role == RaftPeerRole.LEADER) {
      return Election.Role.LEADER;
    }
    return role == RaftPeerRole.CANDIDATE ? Election.Role.CANDIDATE : Election.Role.FOLLOWER;
  }

  @Override
  public long term() {
    return group.currentTerm();
  }

  @Override
  public List<Integer> voters() {
    return group.members().includeSelf()
        ? group.members().all().stream().distinct().toList()
        : List.of();
  }

  @Override
  public boolean isBound(long inMs) {
    return group.voting().guard().isBound(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(inMs));
  }

  @Override
  public boolean isWriting() {
    return group
            .machine()
            .division()
            .getInfo()
            .getRoleInfoProto()
            .getFollowerInfo()
            .getOutstandingOp()
        > 0;
  }

  @Override
  public boolean isGone(int node) {
    return pings.isUnreachable(node) || group.isAbsent(node);
  }

  @Override
  public long untilPingMs(int node) {
    return pings.dueMs(node) - ElectionTimer.nowMs();
  }
}
