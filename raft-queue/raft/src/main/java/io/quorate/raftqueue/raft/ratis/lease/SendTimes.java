package io.quorate.raftqueue.raft.ratis.lease;

import java.util.Arrays;

/** The send times of the latest 256 appends to a follower, by call number. Thread-safe. */
public final class SendTimes {
  private static final int SIZE = 256;

  private final long[] calls = new long[SIZE];
  private final long[] nanos = new long[SIZE];

  public SendTimes() {
    Arrays.fill(calls, -1);
  }

  public synchronized void record(long call, long nowNanos) {
    int slot = (int) (call & (SIZE - 1));
    calls[slot] = call;
    nanos[slot] = nowNanos;
  }

  /** Renews a lease from the send time of an accepted call, if that time is still recorded. */
  public void renewLease(FollowerLease lease, long acceptedCall, int promiseMs) {
    long sentNanos;
    synchronized (this) {
      int slot = (int) (acceptedCall & (SIZE - 1));
      if (calls[slot] != acceptedCall) {
        return;
      }
      sentNanos = nanos[slot];
    }
    lease.renew(sentNanos, promiseMs, System.nanoTime());
  }
}
