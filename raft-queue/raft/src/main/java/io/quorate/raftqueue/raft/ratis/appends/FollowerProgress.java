package io.quorate.raftqueue.raft.ratis.appends;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How a leader may send entries to one follower, and which appends have no reply yet. Ratis reads
 * the follower's next index and match index, so it keeps them. All times are {@link
 * System#nanoTime}. Pure and thread-safe.
 */
public final class FollowerProgress {

  /** Maximum number of unacknowledged appends with entries. */
  static final int MAX_APPENDS_IN_FLIGHT = 4;

  public enum State {
    /**
     * The follower has not replied on the current stream. Only one append with entries is sent,
     * because the follower may need other entries.
     */
    PROBE,
    /**
     * The last reply was a refusal, or belongs to an append that a refusal has dropped. Several
     * appends are sent, but the socket may hold more than is pending.
     */
    RESEND,
    /** The follower has accepted a pending append, so all that is in the socket is pending. */
    REPLICATE
  }

  /**
   * @param firstIndex index of the first entry; -1 for a heartbeat
   * @param bytes size of the request
   */
  public record PendingAppend(long firstIndex, int bytes, long sentNanos) {
    public boolean hasEntries() {
      return firstIndex >= 0;
    }
  }

  private final int maxBytesInFlight;
  private volatile State state = State.PROBE;

  /** In the order of sending. */
  private final Map<Long, PendingAppend> byCall = new LinkedHashMap<>();

  private int withEntries;
  private long bytes;

  public FollowerProgress(int maxBytesInFlight) {
    this.maxBytesInFlight = maxBytesInFlight;
  }

  public State state() {
    return state;
  }

  /** A new stream begins, which may lead to another process with another log. */
  public void probe() {
    state = State.PROBE;
  }

  /**
   * @param isAccepted whether the follower has accepted an append that was still pending
   */
  public void onReplied(boolean isAccepted) {
    state = isAccepted ? State.REPLICATE : State.RESEND;
  }

  /** Returns whether no more entries may be sent until the follower replies. */
  public synchronized boolean isFull() {
    return withEntries > 0
        && (state == State.PROBE
            || withEntries >= MAX_APPENDS_IN_FLIGHT
            || bytes >= maxBytesInFlight);
  }

  public synchronized void add(long call, PendingAppend pending) {
    byCall.put(call, pending);
    withEntries += pending.hasEntries() ? 1 : 0;
    bytes += pending.bytes();
  }

  /** Removes the append with a call number. Returns null if it is not pending. */
  public synchronized @Nullable PendingAppend remove(long call) {
    PendingAppend pending = byCall.remove(call);
    if (pending != null) {
      withEntries -= pending.hasEntries() ? 1 : 0;
      bytes -= pending.bytes();
    }
    return pending;
  }

  /** The follower has refused an append, and so will refuse those behind it. */
  public synchronized void dropPending() {
    byCall.clear();
    withEntries = 0;
    bytes = 0;
  }

  /**
   * Drops the appends of a stream that has ended. Entries that have arrived go again too, because a
   * heartbeat's reply names only committed ones.
   *
   * @return the first entry to send again; {@link Long#MAX_VALUE} if there is none
   */
  public synchronized long onStreamEnded(long matchIndex) {
    long first = matchIndex > 0 ? matchIndex + 1 : firstPendingIndex();
    dropPending();
    return first;
  }

  private long firstPendingIndex() {
    return byCall.values().stream()
        .filter(PendingAppend::hasEntries)
        .mapToLong(PendingAppend::firstIndex)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  public synchronized boolean hasPendingEntries() {
    return withEntries > 0;
  }

  public synchronized long pendingBytes() {
    return bytes;
  }

  /** Returns how long ago the oldest pending append was sent; 0 if there is none. */
  public synchronized long oldestAgeNanos(long nowNanos) {
    return byCall.isEmpty() ? 0 : nowNanos - byCall.values().iterator().next().sentNanos();
  }
}
