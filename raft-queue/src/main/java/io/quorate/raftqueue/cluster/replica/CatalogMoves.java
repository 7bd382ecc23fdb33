package io.quorate.raftqueue.cluster.replica;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueuePlaces;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.queue.leader.context.MoveContext;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the leaders on this node need to move queues. Thread-safe. */
public final class CatalogMoves implements MoveContext {

  private static final Logger LOG = LoggerFactory.getLogger(CatalogMoves.class);

  private final CatalogReplica replica;
  private final Supplier<Broker> broker;
  private final long bytesPerSecond;

  /** A leader repeats its requests, also while the catalog has no leader. */
  private final Set<CatalogChange> pending = ConcurrentHashMap.newKeySet();

  public CatalogMoves(ClusterConfig config, CatalogReplica replica, Supplier<Broker> broker) {
    this.replica = replica;
    this.broker = broker;
    this.bytesPerSecond = config.settings().get(ClusterSettings.SNAPSHOT_RATE);
  }

  @Override
  public QueuePlaces places() {
    return replica.catalog();
  }

  @Override
  public void request(CatalogChange.Move change) {
    if (!pending.add(change)) {
      return;
    }
    replica
        .changeCatalog(change)
        .whenComplete(
            (done, failure) -> {
              pending.remove(change);
              if (failure != null) {
                LOG.warn("queue {}: its move cannot go on: {}", change.id(), failure.toString());
              } else if (change instanceof CatalogChange.FinishMove finish) {
                LOG.info("queue {} has moved to shard {}", finish.id(), finish.shard());
              }
            });
  }

  /** The moves of the cluster share the rate. */
  @Override
  public long bytesPerSecond(int target) {
    return broker.get().isWritable(List.of(new QueueRef(0, target)))
        ? Math.max(1, bytesPerSecond / Math.max(1, places().moves().size()))
        : 0;
  }
}
