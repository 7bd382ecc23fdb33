package io.quorate.raftqueue.raft.ratis.appends;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/** The appends to a follower that have no reply yet, in the order of sending. Thread-safe. */
public final class PendingAppends {

  /**
   * @param firstIndex index of the first entry; -1 for a heartbeat
   * @param bytes size of the request
   */
  public record PendingAppend(long firstIndex, int bytes, Timestamp sent, long sentNanos) {
    public boolean hasEntries() {
      return firstIndex >= 0;
    }
  }

  private final Map<Long, PendingAppend> byCall = new LinkedHashMap<>();
  private int withEntries;
  private long bytes;

  public synchronized void add(AppendEntriesRequestProto request) {
    long first = request.getEntriesCount() > 0 ? request.getEntries(0).getIndex() : -1;
    PendingAppend pending =
        new PendingAppend(
            first, request.getSerializedSize(), Timestamp.currentTime(), System.nanoTime());
    byCall.put(request.getServerRequest().getCallId(), pending);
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

  public synchronized void clear() {
    byCall.clear();
    withEntries = 0;
    bytes = 0;
  }

  /** Returns the index of the first pending entry; {@link Long#MAX_VALUE} if there is none. */
  public synchronized long firstIndex() {
    return byCall.values().stream()
        .filter(PendingAppend::hasEntries)
        .mapToLong(PendingAppend::firstIndex)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Returns the number of pending appends that contain entries. */
  public synchronized int withEntries() {
    return withEntries;
  }

  /** Returns the total size of the pending appends. */
  public synchronized long bytes() {
    return bytes;
  }

  /** Returns how long ago the oldest pending append was sent; 0 if there is none. */
  public synchronized long oldestAgeNanos(long nowNanos) {
    return byCall.isEmpty() ? 0 : nowNanos - byCall.values().iterator().next().sentNanos();
  }
}
