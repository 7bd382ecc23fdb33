package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.lease.FollowerLease;
import io.quorate.raftqueue.raft.ratis.lease.Promise;
import io.quorate.raftqueue.raft.ratis.lease.SendTimes;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/**
 * Numbers a leader's appends to one follower, asks for a {@link Promise} in each, and keeps what
 * the follower has promised. Thread-safe.
 *
 * <p>Accepted appends renew the {@link FollowerLease}. Ratis's own record of the latest reply
 * ({@code getLastRespondedAppendEntriesSendTime}) cannot be used for the lease: it also counts
 * refusals by a follower that has a newer leader.
 */
final class FollowerPromises {
  private final RatisGroup group;
  private final FollowerLease lease;
  private final RaftIdentity identity;
  private final SendTimes sendTimes = new SendTimes();
  private final AtomicLong calls = new AtomicLong();

  /** The call whose reply grants a nap. The follower goes by the latest request. */
  private final AtomicLong nappingCall = new AtomicLong(-1);

  private volatile long grantedCall = -2;

  FollowerPromises(RatisGroup group, FollowerLease lease, RatisConfig config) {
    this.group = group;
    this.lease = lease;
    this.identity = new RaftIdentity(config);
  }

  long nextCall() {
    return calls.get();
  }

  /** To be called before the request is built: the lease may end too early, but never too late. */
  long beginCall() {
    long call = calls.getAndIncrement();
    sendTimes.record(call, System.nanoTime());
    return call;
  }

  /**
   * Adds what Ratis does not know: the id of the cluster, and the promise.
   *
   * @param isLevel whether the follower has all entries, and knows that they are committed
   */
  AppendEntriesRequestProto.Builder complete(AppendEntriesRequestProto request, boolean isLevel) {
    boolean asksForNap = isLevel && group.sleep().isAsleep();
    nappingCall.set(asksForNap ? request.getServerRequest().getCallId() : -1);
    return Promise.ask(request.toBuilder(), group.followers().neededPromiseMs(), asksForNap)
        .setServerRequest(identity.withClusterId(request.getServerRequest()));
  }

  void onReply(AppendEntriesReplyProto reply) {
    if (!Promise.isMadeBy(reply)) {
      return;
    }
    long call = reply.getServerReply().getCallId();
    sendTimes.renewLease(lease, call, Promise.stated(reply));
    if (Promise.grantsNap(reply)) {
      grantedCall = call;
      group.election().onNapGranted();
    }
  }

  /** Returns whether the follower expects no heartbeat for {@link GroupSleep#NAP_MS}. */
  boolean allowsNap() {
    return grantedCall == nappingCall.get() && group.sleep().isAsleep();
  }

  /** The next heartbeat follows the usual rule. */
  void endNap() {
    nappingCall.set(-1);
  }
}
