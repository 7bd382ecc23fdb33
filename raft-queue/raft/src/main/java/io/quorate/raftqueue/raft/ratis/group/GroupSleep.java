package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.thread.Activity;
import java.util.concurrent.CompletableFuture;

/**
 * Whether a leader sleeps (decision 0084). A group that nobody has used for some seconds lets its
 * lease end, and sends a heartbeat only every {@value #NAP_MS} ms. Its followers take the pings of
 * the leader's node as heartbeats. Safety does not depend on this: a sleeping leader has no lease.
 * Thread-safe.
 */
public final class GroupSleep {

  /** The longest time between two heartbeats. */
  static final int NAP_MS = Election.NAP_MS;

  private static final int LEASE_POLL_MS = 1;

  private final RatisGroup group;
  private final Activity uses = new Activity(System::nanoTime);
  private final Runnable wake = this::wake;
  private volatile long wokeMs = PeerPings.NEVER;

  GroupSleep(RatisGroup group) {
    this.group = group;
  }

  /** The group is needed. If it sleeps, the heartbeats begin again at once. */
  public void use() {
    uses.record();
    Activity.PROCESS.record();
  }

  /** If this returns true, the appenders are woken at the next use. */
  boolean isAsleep() {
    if (!uses.isIdle()) {
      return false;
    }
    uses.whenUsed(wake);
    return true;
  }

  private void wake() {
    wokeMs = ElectionTimer.nowMs();
    group.followers().wakeAppenders();
  }

  /** A call has found the lease valid. */
  void onLease() {
    if (wokeMs != PeerPings.NEVER) {
      wokeMs = PeerPings.NEVER;
    }
  }

  /** See {@link io.quorate.raftqueue.raft.RaftGroup#isWaking}. Ends also without a majority. */
  boolean isWaking() {
    long woke = wokeMs;
    return woke != PeerPings.NEVER && ElectionTimer.nowMs() - woke <= NAP_MS;
  }

  /** See {@link io.quorate.raftqueue.raft.RaftGroup#awaken}. */
  CompletableFuture<Void> awaken() {
    CompletableFuture<Void> awake = new CompletableFuture<>();
    awaitLease(awake);
    return awake;
  }

  private void awaitLease(CompletableFuture<Void> awake) {
    if (!group.leadsWithoutLease()
        || !isWaking()
        || !group.runLater(() -> awaitLease(awake), LEASE_POLL_MS)) {
      awake.complete(null);
    }
  }
}
