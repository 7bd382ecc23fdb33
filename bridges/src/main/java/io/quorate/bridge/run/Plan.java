package io.quorate.bridge.run;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.From;
import io.quorate.bridge.Planner;
import io.quorate.bridge.federation.Federation;
import io.quorate.bridge.migration.MigrationPlanner;
import io.quorate.bridge.shovel.Shovels;
import io.quorate.bridge.transit.Transits;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The bridges that follow from the catalog, and where each runs. Nothing else starts a bridge, so
 * none outlives its definition.
 */
final class Plan {

  private static final Logger LOG = LoggerFactory.getLogger(Plan.class);

  final MigrationPlanner migration = new MigrationPlanner();
  final List<Planner> planners =
      List.of(new Shovels(), new Transits(), new Federation(), migration);

  /** What each planner gave last. A defect of one must not remove its bridges with their queues. */
  private final Map<Planner, List<BridgeSpec>> latest = new HashMap<>();

  /** For the loop. */
  Map<BridgeSpec.Key, BridgeSpec> specs(Broker broker) {
    Map<BridgeSpec.Key, BridgeSpec> specs = new HashMap<>();
    for (Planner planner : planners) {
      try {
        latest.put(planner, planner.plan(broker));
      } catch (RuntimeException e) {
        LOG.error("cannot plan the bridges of {}", planner.getClass().getSimpleName(), e);
      }
      latest.getOrDefault(planner, List.of()).forEach(spec -> specs.put(spec.key(), spec));
    }
    return specs;
  }

  /**
   * The shard whose leader runs a bridge: that of its local queue. There is no lease, since two
   * runs are only two consumers of one queue.
   */
  static int shard(BridgeSpec spec, Catalog catalog) {
    From source = spec.source();
    QueueDefinition queue =
        source.isLocal() ? catalog.queue(source.uris().get(0).vhost(), source.queue()) : null;
    // One that counts would count anew if it followed the queue that it declares.
    if (queue == null && spec.options().limit() == BridgeSpec.Options.UNLIMITED) {
      queue = spec.destination().localQueue(catalog);
    }
    // A shovel outlives a queue in the memory of a node, and declares it again elsewhere.
    if (queue != null && (queue.ref().replicated() || !spec.key().kind().equals(Bridges.SHOVEL))) {
      return queue.ref().shard();
    }
    List<Integer> shards = List.copyOf(catalog.membership().shards().keySet());
    return shards.isEmpty()
        ? Integer.MIN_VALUE
        : shards.get(Math.floorMod(spec.key().name().hashCode(), shards.size()));
  }
}
