package io.quorate.raftqueue.raft.ratis.lease;

import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;

/**
 * For how many milliseconds after its reply a follower sends no vote. The leader asks for a length
 * in each append, and the follower states in its reply what it has promised. The leader's lease
 * rests on the stated length, so the nodes need not have equal settings (decision 0072).
 *
 * <p>The length travels in a field that Ratis does not define. A second field asks for a nap of
 * {@code GroupSleep}, and grants it.
 */
public final class Promise {
  private static final int FIELD = 1001;
  private static final int NAP_FIELD = 1002;

  /** Nothing is stored about promises. Instead a new process sends no vote for this long. */
  private static final int MAX_MS = 2_000;

  /** A lease must outlast the reply's way back and the next round trip. */
  private static final int ROUND_TRIPS = 4;

  private Promise() {}

  /** Returns the longest promise of a node with this minimum election timeout. */
  public static int longest(int minMs) {
    return Math.max(minMs, MAX_MS);
  }

  /** Returns the promise that keeps a lease without gaps at this round trip. */
  public static int neededFor(long roundTripMs, int minMs) {
    return bounded(ROUND_TRIPS * roundTripMs, minMs);
  }

  public static AppendEntriesRequestProto.Builder ask(
      AppendEntriesRequestProto.Builder request, int ms, boolean nap) {
    return request.setUnknownFields(fields(ms, nap));
  }

  public static boolean asksForNap(AppendEntriesRequestProto request) {
    return request.getUnknownFields().hasField(NAP_FIELD);
  }

  public static boolean grantsNap(AppendEntriesReplyProto reply) {
    return reply.getUnknownFields().hasField(NAP_FIELD);
  }

  /** Returns what a follower promises in its reply to a request. */
  public static int granted(AppendEntriesRequestProto request, int minMs) {
    return bounded(read(request.getUnknownFields()), minMs);
  }

  /** A follower that reports an inconsistent log has accepted the leader too. */
  public static boolean isMadeBy(AppendEntriesReplyProto reply) {
    return reply.getResult() == AppendResult.SUCCESS
        || reply.getResult() == AppendResult.INCONSISTENCY;
  }

  public static AppendEntriesReplyProto state(AppendEntriesReplyProto reply, int ms, boolean nap) {
    return reply.toBuilder().setUnknownFields(fields(ms, nap)).build();
  }

  /** Returns what the follower has promised; 0 if it states nothing. */
  public static int stated(AppendEntriesReplyProto reply) {
    return (int) read(reply.getUnknownFields());
  }

  private static int bounded(long ms, int minMs) {
    return (int) Math.max(minMs, Math.min(ms, longest(minMs)));
  }

  private static UnknownFieldSet fields(int ms, boolean nap) {
    UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder().mergeVarintField(FIELD, ms);
    return (nap ? fields.mergeVarintField(NAP_FIELD, 1) : fields).build();
  }

  private static long read(UnknownFieldSet fields) {
    List<Long> values = fields.getField(FIELD).getVarintList();
    return values.isEmpty() ? 0 : values.get(0);
  }
}
