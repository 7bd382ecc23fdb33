package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.client.MovedQueues;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A node's clients of all shards, including the local shard of each node. Thread-safe. */
final class ShardClients {
  private final NodeBasics self;
  private final PeerParts peers;
  private final Map<Integer, ShardClient> byShard = new ConcurrentHashMap<>();
  private final AtomicLong consumerIds = new AtomicLong();
  private final MovedQueues moved;

  ShardClients(NodeBasics self, PeerParts peers) {
    this.self = self;
    this.peers = peers;
    this.moved = new MovedQueues(self.catalog(), byShard);
  }

  /** Only this class changes the map. */
  Map<Integer, ShardClient> byShard() {
    return byShard;
  }

  MovedQueues moved() {
    return moved;
  }

  /** Creates the clients of all shards and nodes that have none yet. */
  void createMissing() {
    Membership current = peers.members().current();
    current.shards().keySet().forEach(this::create);
    current.nodes().keySet().forEach(node -> create(QueueRef.localShard(node)));
  }

  private synchronized void create(int shard) {
    if (!byShard.containsKey(shard)) {
      PublisherFlowControl flowControl = self.flowControl();
      ShardClient client =
          new ShardClient(
              shard,
              self.session(),
              consumerIds,
              flowControl.budget(shard)::addInFlight,
              shard < 0 ? null : moved);
      client.limitDeliveries(flowControl.memory().output());
      client.limitSending(flowControl.memory().input()::shareBytes);
      byShard.put(shard, client);
      peers.leaders().repeat(shard);
    }
  }
}
