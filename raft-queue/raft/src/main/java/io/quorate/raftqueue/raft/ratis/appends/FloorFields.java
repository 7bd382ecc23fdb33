package io.quorate.raftqueue.raft.ratis.appends;

import io.quorate.raftqueue.raft.Checksums.Position;
import io.quorate.raftqueue.raft.election.Floor;
import io.quorate.raftqueue.raft.ratis.lease.Promise;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;

/** Carries a {@link Floor} in fields of appends and their replies that Ratis does not define. */
public final class FloorFields {

  /** Marks the reply of a blank replica without a vote. */
  private static final int NO_VOTE = 1900;

  /** Marks a reply that asks for the first entry although the replica is not blank. */
  private static final int NOT_BLANK = 1901;

  /** Has the index of the floor in an append. Its term is that of the leader. */
  private static final int FLOOR = 1902;

  private FloorFields() {}

  /**
   * @param index negative for a founder, which needs no floor
   */
  public static AppendEntriesRequestProto.Builder name(
      AppendEntriesRequestProto.Builder request, long index) {
    return request.mergeUnknownFields(
        UnknownFieldSet.newBuilder()
            .addField(FLOOR, UnknownFieldSet.Field.newBuilder().addVarint(index).build())
            .build());
  }

  /** Returns the floor that an append names, or null. */
  public static @Nullable Position named(AppendEntriesRequestProto request) {
    List<Long> index = request.getUnknownFields().getField(FLOOR).getVarintList();
    return index.isEmpty() ? null : Floor.entry(request.getLeaderTerm(), index.get(0));
  }

  public static boolean asksForFirstEntry(AppendEntriesReplyProto reply) {
    return Promise.isMadeBy(reply) && reply.getNextIndex() == 0;
  }

  /** Says in a reply that {@link #asksForFirstEntry} what else the replica has. */
  public static AppendEntriesReplyProto describe(
      AppendEntriesReplyProto reply, boolean isBlank, boolean hasVoted) {
    if (isBlank && hasVoted) {
      return reply;
    }
    return reply.toBuilder()
        .mergeUnknownFields(
            UnknownFieldSet.newBuilder().mergeVarintField(isBlank ? NO_VOTE : NOT_BLANK, 1).build())
        .build();
  }

  public static boolean isFromBlank(AppendEntriesReplyProto reply) {
    return asksForFirstEntry(reply) && !reply.getUnknownFields().hasField(NOT_BLANK);
  }

  public static boolean hasVoted(AppendEntriesReplyProto ofBlank) {
    return !ofBlank.getUnknownFields().hasField(NO_VOTE);
  }
}
