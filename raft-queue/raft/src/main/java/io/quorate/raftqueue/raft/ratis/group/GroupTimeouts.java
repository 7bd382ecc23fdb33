package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.election.Election;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;

/**
 * The timeouts that Ratis reads at each use. They leave every decision to the {@link Election}, and
 * keep Ratis's own election timer from firing. Thread-safe.
 */
final class GroupTimeouts implements DivisionProperties {
  /** About 25 days. Ratis adds one. */
  private static final int NEVER_MS = Integer.MAX_VALUE - 1;

  private final DivisionInfo info;
  private final Election election;
  private final int minMs;

  GroupTimeouts(DivisionInfo info, Election election, int minMs) {
    this.info = info;
    this.election = election;
    this.minMs = minMs;
  }

  /** At a leader, Ratis derives the heartbeat interval from this timeout. */
  @Override
  public int minRpcTimeoutMs() {
    return info.isLeader() ? minMs : NEVER_MS;
  }

  /** At a leader, this is how long it goes on without a majority. */
  @Override
  public int maxRpcTimeoutMs() {
    return info.isLeader() ? (int) Math.min(election.majorityTimeoutMs(), NEVER_MS) : NEVER_MS;
  }

  /**
   * A follower would refuse pre-votes for this long, which {@link Election#grantPreVote} decides.
   */
  @Override
  public TimeDuration minRpcTimeout() {
    return TimeDuration.valueOf(info.isLeader() ? minMs : 0, TimeUnit.MILLISECONDS);
  }

  @Override
  public TimeDuration maxRpcTimeout() {
    return TimeDuration.valueOf(maxRpcTimeoutMs(), TimeUnit.MILLISECONDS);
  }

  @Override
  public TimeDuration rpcSleepTime() {
    return RaftServerConfigKeys.Rpc.SLEEP_TIME_DEFAULT;
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return RaftServerConfigKeys.Rpc.SLOWNESS_TIMEOUT_DEFAULT;
  }
}
