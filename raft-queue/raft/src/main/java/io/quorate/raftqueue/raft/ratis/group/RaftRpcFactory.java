package io.quorate.raftqueue.raft.ratis.group;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Ratis's gRPC transport with {@link RaftRpcServices} for votes and {@link StreamLogAppender} for
 * appends.
 */
public final class RaftRpcFactory extends GrpcFactory {
  private static final String GROUPS_KEY = "quorate.groups";
  private static final String CHANNELS_KEY = "quorate.channels";

  /** Selects this factory. Ratis creates the instance from the class name in its properties. */
  public static final class Type implements RpcType {
    @Override
    public String name() {
      return "QUORATE";
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
      return new RaftRpcFactory(parameters);
    }
  }

  private final GroupRegistry groups;
  private final VoteChannels channels;

  private RaftRpcFactory(Parameters parameters) {
    super(parameters);
    this.groups = parameters.getNonNull(GROUPS_KEY, GroupRegistry.class);
    this.channels = parameters.getNonNull(CHANNELS_KEY, VoteChannels.class);
  }

  public static void set(Parameters parameters, GroupRegistry groups, VoteChannels channels) {
    parameters.put(GROUPS_KEY, groups, GroupRegistry.class);
    parameters.put(CHANNELS_KEY, channels, VoteChannels.class);
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    return groups
        .get(division.getMemberId().getGroupId())
        .followers()
        .add(division, leader, follower);
  }

  @Override
  public GrpcServices newRaftServerRpc(RaftServer server) {
    return new RaftRpcServices(super.newRaftServerRpc(server), groups, channels);
  }
}
