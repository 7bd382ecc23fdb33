package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.ratis.lease.FollowerLease;
import io.quorate.raftqueue.raft.ratis.lease.Promise;
import io.quorate.raftqueue.raft.ratis.lease.VoteGuard;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/** One node's promises and leases, for a simulation. Adds no rule of its own. */
public final class LeaseParts {
  public static final int MIN_MS = 200;

  public static final int LARGE_BYTES = SideHeartbeats.LARGE_BYTES;

  private final LongSupplier nanos;

  public LeaseParts(LongSupplier nanos) {
    this.nanos = nanos;
  }

  public static int neededPromiseMs(long roundTripMs) {
    return Promise.neededFor(roundTripMs, MIN_MS);
  }

  public static int grantedPromiseMs(int askedMs) {
    return Promise.granted(
        Promise.ask(AppendEntriesRequestProto.newBuilder(), askedMs, false).build(), MIN_MS);
  }

  /** A {@link VoteGuard}. */
  public final class Guard {
    private final VoteGuard guard = new VoteGuard(0);

    public boolean isBound(long inMs) {
      return guard.isBound(nanos.getAsLong() + inMs * 1_000_000);
    }

    public boolean mayVote(long term, boolean isTransfer) {
      return guard.mayVote(term, isTransfer, nanos.getAsLong());
    }

    public boolean mayAcknowledge(long term, int promiseMs) {
      return guard.mayAcknowledge(term, promiseMs, nanos.getAsLong());
    }
  }

  /** A {@link FollowerLease}. */
  public final class Lease {
    private final FollowerLease lease = new FollowerLease();

    public void renew(long sentNanos, int promiseMs) {
      lease.renew(sentNanos, promiseMs, nanos.getAsLong());
    }

    public boolean isValid() {
      return lease.isValid(nanos.getAsLong());
    }

    public long roundTripMs() {
      return lease.roundTripMs(nanos.getAsLong());
    }
  }
}
