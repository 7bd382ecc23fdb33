package io.quorate.raftqueue.cluster.trash;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.api.message.PublishOptions.Number.Origin;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.ClusterClock;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.limits.LimitSettings;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * The parts of a node that its trash needs.
 *
 * @param broker is made after the trash
 * @param ledGroups a view of the groups that this node leads
 * @param isCaughtUp whether this node has a replica of a shard that is up to date
 */
public record NodeParts(
    ClusterConfig config,
    LocalCatalog catalog,
    Supplier<Broker> broker,
    ShardReplicas replicas,
    StreamReplicas streams,
    Set<Integer> ledGroups,
    IntPredicate isCaughtUp,
    ClusterClock clock,
    DeadLetterFormat format,
    Executor background) {

  boolean leads(int shard) {
    return ledGroups.contains(shard);
  }

  long retentionMs() {
    return config.settings().get(LimitSettings.TRASH_RETENTION).toMillis();
  }

  RestoreTarget target(TrashClient client, QueueDefinition queue, String producer, Origin origin) {
    return new RestoreTarget(broker.get(), client, format, queue, producer, origin, clock.millis());
  }
}
