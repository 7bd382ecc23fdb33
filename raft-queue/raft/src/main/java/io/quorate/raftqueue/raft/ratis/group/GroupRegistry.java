package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** The groups of a node by their Ratis id. Thread-safe. */
public final class GroupRegistry {
  private final Map<RaftGroupId, RatisGroup> groups = new ConcurrentHashMap<>();

  /** Nodes whose requests are refused. */
  private volatile Set<Integer> refused = Set.of();

  public void refuse(Set<Integer> nodes) {
    refused = Set.copyOf(nodes);
  }

  /** Returns whether a request comes from a node that is gone for good, see decision 0040. */
  public boolean refuses(RaftRpcRequestProto header) {
    Set<Integer> nodes = refused;
    return !nodes.isEmpty()
        && nodes.contains(PeerIds.nodeOf(RaftPeerId.valueOf(header.getRequestorId())));
  }

  public void add(RatisGroup group) {
    if (groups.putIfAbsent(group.groupId(), group) != null) {
      throw new IllegalArgumentException("group " + group.id() + " already exists");
    }
  }

  public void remove(RatisGroup group) {
    groups.remove(group.groupId());
  }

  public @Nullable RatisGroup find(RaftGroupIdProto id) {
    return groups.get(ProtoUtils.toRaftGroupId(id));
  }

  /**
   * @throws IllegalStateException if the group does not exist
   */
  public RatisGroup get(RaftGroupId id) {
    RatisGroup group = groups.get(id);
    if (group == null) {
      throw new IllegalStateException("unknown group " + id);
    }
    return group;
  }

  public int size() {
    return groups.size();
  }
}
