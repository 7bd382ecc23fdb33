package io.quorate.raftqueue.cluster.replica;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.NameRange;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.queue.leader.context.MoveContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The queues in this node's copy of the catalog. Thread-safe. */
public final class CatalogQueues implements QueueDefinitions {

  private static final Logger LOG = LoggerFactory.getLogger(CatalogQueues.class);

  private final LocalCatalog catalog;
  private final CatalogReplica replica;
  private final MoveContext moves;

  private final VhostBytes vhostBytes;

  public CatalogQueues(
      LocalCatalog catalog, CatalogReplica replica, VhostBytes vhostBytes, MoveContext moves) {
    this.vhostBytes = vhostBytes;
    this.moves = moves;
    this.catalog = catalog;
    this.replica = replica;
  }

  @Override
  public VhostBytes vhostBytes() {
    return vhostBytes;
  }

  @Override
  public int level() {
    return catalog.membership().level();
  }

  @Override
  public @Nullable QueueDefinition find(long queueId) {
    return catalog.queue(queueId);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // the catalog replaces a definition that changes
  public boolean has(QueueDefinition queue) {
    return catalog.queue(queue.vhost(), queue.name()) == queue; // by name it takes no lock
  }

  @Override
  public QueueSettings settings(long queueId) {
    QueueDefinition queue = catalog.queue(queueId);
    return queue == null ? QueueSettings.NONE : catalog.settings(queue);
  }

  @Override
  public Object settingsVersion() {
    return catalog.settingsVersion();
  }

  @Override
  public long deduplicationId(String vhost, String exchange) {
    return catalog.deduplicationId(vhost, exchange);
  }

  @Override
  public boolean isCurrent() {
    return replica.lease().isHeld();
  }

  @Override
  public boolean holdsLease() {
    return replica.lease().isStillHeld();
  }

  @Override
  public void whenCurrent(Runnable task) {
    replica.lease().whenHeld(task);
  }

  @Override
  public boolean canPoliciesActOnIdleQueues() {
    return catalog.policyKeys().stream().anyMatch(QueueArgument::canActOnIdleQueue);
  }

  @Override
  public List<QueueDefinition> queuesOf(int shard, long afterId, int max) {
    return catalog.queuesOf(shard, afterId, max);
  }

  @Override
  public List<NameRange> reachOfChange(Object earlierVersion, Object version) {
    return LocalCatalog.reachOfChange(earlierVersion, version);
  }

  @Override
  public List<QueueDefinition> queuesNamed(
      int shard, NameRange range, @Nullable String afterName, int max) {
    return catalog.queuesNamed(shard, range, afterName, max);
  }

  @Override
  public Set<Integer> nodesAboutToStop() {
    return catalog.membership().nodes().values().stream()
        .filter(node -> node.state().isAboutToStop())
        .map(Membership.Node::id)
        .collect(Collectors.toSet());
  }

  @Override
  public MoveContext moves() {
    return moves;
  }

  @Override
  public long lastQueueId() {
    return catalog.lastQueueId();
  }

  @Override
  public boolean isDeleted(long queueId) {
    return catalog.isDeleted(queueId);
  }

  @Override
  public @Nullable TrashLabel tombstone(long queueId) {
    return catalog.trashLabels().tombstone(queueId);
  }

  @Override
  public @Nullable TrashLabel labelOfMessages(long queueId) {
    return catalog.trashLabels().ofMessages(queueId);
  }

  @Override
  public void auditRemoval(
      long queueId, @Nullable QueueDefinition former, @Nullable Disposal disposal, long messages) {
    new RemovalAudit(catalog).write(queueId, former, disposal, messages);
  }

  @Override
  public void delete(long queueId, @Nullable String user) {
    QueueDefinition queue = catalog.queue(queueId);
    boolean isRemnant = queue != null && queue.role() == QueueRole.REMNANT;
    replica
        .changeCatalog(
            isRemnant
                ? new CatalogChange.DeleteRemnant(queueId)
                : new CatalogChange.DeleteQueue(queueId),
            user)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                LOG.warn("cannot delete queue {}: {}", queueId, failure.toString());
              }
            });
  }
}
