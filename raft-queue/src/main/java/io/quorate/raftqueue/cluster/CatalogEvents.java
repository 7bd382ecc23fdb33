package io.quorate.raftqueue.cluster;

import io.quorate.link.v1.CatalogRequest;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.ShardReplica;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the events of this node's replica of the catalog to the other parts of the node. */
final class CatalogEvents implements CatalogReplica.Callbacks {

  private static final Logger LOG = LoggerFactory.getLogger(CatalogEvents.class);

  private final NodeBasics self;
  private final PeerParts peers;
  private final CatalogParts catalog;
  private final ShardParts shards;
  private final Runnable onLeading;

  /** Counts the deleted queues of the shards that this node leads. */
  private final AtomicLong deletedQueues = new AtomicLong();

  /** Version of the membership for which there are clients. */
  private volatile long membershipVersion;

  CatalogEvents(
      NodeBasics self,
      PeerParts peers,
      CatalogParts catalog,
      ShardParts shards,
      Runnable onLeading) {
    this.self = self;
    this.peers = peers;
    this.catalog = catalog;
    this.shards = shards;
    this.onLeading = onLeading;
  }

  /** Begins to receive the changes of the catalog's definitions. */
  void subscribe() {
    self.catalog().onQueueRedefined(this::onQueueRedefined);
    self.catalog().onPlacesChange(shards.clients().moved()::beforeChange, this::onPlacesChanged);
    self.catalog().onAccessChanged(this::onAccessChanged);
  }

  long deletedQueues() {
    return deletedQueues.get();
  }

  void onQueueDeleted(QueueDefinition queue) {
    self.records().add(MessageRecord.naming(self.catalog(), queue, self.records().timeMs()));
    if (queue.has(QueueRole.Rule.IS_COUNTED)
        && peers.links().ledGroups().contains(queue.ref().shard())) {
      deletedQueues.incrementAndGet();
    }
    ShardReplica replica = shards.replicas().get(queue.ref().shard());
    if (replica != null) {
      replica.definitionDeleted(queue.ref().id(), queue);
    }
  }

  private void onQueueRedefined(QueueDefinition queue) {
    ShardReplica replica = shards.replicas().get(queue.ref().shard());
    if (replica != null) {
      replica.definitionChanged(queue.ref().id());
    }
  }

  private void onPlacesChanged(List<Long> queueIds) {
    if (!queueIds.isEmpty()) {
      shards.clients().createMissing(); // a snapshot can bring a new shard together with its queues
      shards.clients().moved().afterChange(queueIds);
      shards.replicas().forEach(replica -> replica.placesChanged(queueIds));
    }
  }

  @Override
  public void sendToLeader(CatalogRequest request) {
    if (!shards.localGroups().isCatalogStopped()) { // else its lease must end
      catalog.messenger().sendRequest(request);
    }
  }

  @Override
  public void onApplied(long index) {
    Membership current = self.catalog().membership();
    if (membershipVersion != current.version()) {
      membershipVersion = current.version();
      try {
        self.level().raise(current.level());
      } catch (IOException e) {
        self.lifecycle().fail(e);
      }
      shards.clients().createMissing();
      catalog.levelGate().onMembershipChanged();
      self.records().onMembershipChanged(current.nodes().size() - current.present().size());
    }
    catalog.messenger().onApplied(index);
    shards.replicas().forEach(ShardReplica::catalogChanged);
  }

  @Override
  public void onRestored() {
    shards.replicas().forEach(ShardReplica::deleteUndefinedQueues);
  }

  @Override
  public void onLeading(long epoch) {
    LOG.info("catalog: this node leads");
    peers.links().announceLeading(RaftGroup.CATALOG, epoch);
    onLeading.run();
  }

  @Override
  public void onNotLeading(long epoch) {
    LOG.info("catalog: this node no longer leads");
    peers.links().announceNotLeading(RaftGroup.CATALOG, epoch);
  }

  @Override
  public void onLogFailed(Throwable cause) {
    self.lifecycle().fail(cause);
  }

  /** Idle leaders have to count a virtual host that has got a quota, for the other shards. */
  private void onAccessChanged() {
    if (peers.usage().vhostBytes().setQuotas(self.catalog().vhostsWithQuota())) {
      shards.replicas().forEach(ShardReplica::wake);
    }
  }
}
