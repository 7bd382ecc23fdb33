package io.quorate.raftqueue.cluster.replica;

import io.quorate.link.v1.ToNode;
import io.quorate.link.v1.ToShard;
import io.quorate.raftqueue.client.LeaderRoute;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.queue.leader.consumers.FrontendRoute;
import io.quorate.raftqueue.shard.ShardReplica;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Connects each {@link ShardClient} of this node with the leader of its shard. */
public final class ShardRouter implements LeaderDirectory.Listener {

  private final int node;
  private final NodeLinks links;
  private final ShardReplicas replicas;
  private final Map<Integer, ShardClient> clients;

  public ShardRouter(
      int node, NodeLinks links, ShardReplicas replicas, Map<Integer, ShardClient> clients) {
    this.node = node;
    this.links = links;
    this.replicas = replicas;
    this.clients = clients;
  }

  @Override
  public void leaderChanged(int group, LeaderDirectory.@Nullable Leader leader) {
    ShardClient client = clients.get(group);
    if (client == null) {
      return; // the catalog
    }
    LeaderRoute route = leader == null ? null : route(group, client, leader.node());
    if (route == null) {
      client.leaderLost();
    } else {
      client.leaderFound(route);
    }
  }

  private @Nullable LeaderRoute route(int shard, ShardClient client, int leader) {
    if (leader == node) {
      ShardReplica replica = replicas.get(shard);
      return replica == null ? null : new LocalRoute(replica, client::receive);
    }
    PeerLink link = links.peer(leader);
    return link == null ? null : new RemoteRoute(link);
  }

  /** To a leader in this process: passes objects on the event loop of the shard. */
  private record LocalRoute(ShardReplica replica, FrontendRoute frontend) implements LeaderRoute {
    @Override
    public void schedule(Runnable sender) {
      replica.loop().executeSoon(sender);
    }

    @Override
    public void send(ToShard message) {
      replica.receiveOnLoop(message, frontend);
    }
  }

  private record RemoteRoute(PeerLink link) implements LeaderRoute {
    @Override
    public void schedule(Runnable sender) {
      link.execute(sender);
    }

    @Override
    public boolean isIdle() {
      return link.isIdle();
    }

    @Override
    public boolean hasRoom(Runnable resume) {
      return link.takesMore(resume);
    }

    @Override
    public void send(ToShard message) {
      link.send(ToNode.newBuilder().setToShard(message).build());
    }
  }
}
