package io.quorate.raftqueue.raft.ratis.storage;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/** Translates between the numbers of nodes and the ids that Ratis stores in logs and votes. */
public final class PeerIds {

  private PeerIds() {}

  public static RaftPeerId peerId(int node) {
    return RaftPeerId.valueOf("n" + node);
  }

  public static @Nullable Integer nodeOf(@Nullable RaftPeerId peer) {
    return peer == null ? null : Integer.valueOf(peer.toString().substring(1));
  }

  public static int node(RaftPeerProto peer) {
    return Objects.requireNonNull(nodeOf(RaftPeerId.valueOf(peer.getId())));
  }

  public static Set<Integer> nodes(List<RaftPeerProto> peers) {
    return peers.stream().map(PeerIds::node).collect(Collectors.toSet());
  }
}
