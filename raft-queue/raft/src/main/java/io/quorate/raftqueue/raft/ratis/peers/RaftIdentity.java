package io.quorate.raftqueue.raft.ratis.peers;

import io.quorate.raftqueue.api.cluster.ClusterId;
import io.quorate.raftqueue.raft.RequestGuard;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each Raft request has reached the node and the cluster that it was meant for
 * (decision 0065). Ratis trusts whoever answers at an address, so one node could count as two
 * members of a majority. Thread-safe.
 *
 * <p>The name of the cluster needs no check here: it is part of each group's id, and Ratis refuses
 * requests for unknown groups.
 */
public final class RaftIdentity {

  /** A field that Ratis does not define in the header of a request. */
  private static final int CLUSTER_ID_FIELD = 1000;

  /** Another such field, for the {@link RequestGuard}. */
  private static final int STAMP_FIELD = 1001;

  private final RequestGuard guard;
  private final ByteString self;
  private final Supplier<String> clusterId;

  public RaftIdentity(RatisConfig config) {
    this.self = PeerIds.peerId(config.node()).toByteString();
    this.clusterId = config.clusterId();
    this.guard = config.guard();
  }

  /** Returns the header of a request of this node, with the id of the cluster and the stamp. */
  public RaftRpcRequestProto withClusterId(RaftRpcRequestProto header) {
    UnknownFieldSet.Field id =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFromUtf8(clusterId.get()))
            .build();
    UnknownFieldSet.Field stamp =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(guard.stamp(node(header.getReplyId()))))
            .build();
    return header.toBuilder()
        .setUnknownFields(
            UnknownFieldSet.newBuilder()
                .addField(CLUSTER_ID_FIELD, id)
                .addField(STAMP_FIELD, stamp)
                .build())
        .build();
  }

  /** Returns why a request is not meant for this node or its sender is refused, else null. */
  public @Nullable String findWrongReceiver(RaftRpcRequestProto header) {
    String otherCluster =
        ClusterId.findMismatch(clusterId.get(), field(header, CLUSTER_ID_FIELD).toStringUtf8());
    String wrong = otherCluster != null ? otherCluster : findWrongNode(header.getReplyId(), self);
    return wrong != null
        ? wrong
        : guard.findRefusal(
            node(header.getRequestorId()), field(header, STAMP_FIELD).toByteArray());
  }

  private static ByteString field(RaftRpcRequestProto header, int number) {
    List<ByteString> values = header.getUnknownFields().getField(number).getLengthDelimitedList();
    return values.isEmpty() ? ByteString.EMPTY : values.get(0);
  }

  private static int node(ByteString id) {
    return id.isEmpty() ? 0 : Objects.requireNonNullElse(PeerIds.nodeOf(RaftPeerId.valueOf(id)), 0);
  }

  /** Returns why a reply is not from the node that was asked, or null if it is. */
  public static @Nullable String findWrongReplier(RaftPeerId asked, RaftRpcReplyProto header) {
    return findWrongNode(asked.toByteString(), header.getReplyId());
  }

  private static @Nullable String findWrongNode(ByteString expected, ByteString reached) {
    return expected.equals(reached)
        ? null
        : "wrong node: expected " + expected.toStringUtf8() + ", got " + reached.toStringUtf8();
  }
}
