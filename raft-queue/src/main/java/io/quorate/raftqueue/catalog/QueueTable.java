package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.TransitQueue;
import io.quorate.raftqueue.catalog.routing.QueueDestination;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** All queues by id, exclusive queues by owner, and unreplicated queues by node. */
final class QueueTable {

  /** Ids only rise: the order of insertion is the order of ids. */
  private final Map<Long, QueueDestination> byId = new LinkedHashMap<>();

  private final Map<String, Set<QueueDestination>> byOwner = new HashMap<>();
  private final Map<Integer, Set<QueueDestination>> byLocalShard = new HashMap<>();
  private final Map<Long, QueueDestination> transit = new LinkedHashMap<>();

  @Nullable QueueDestination get(long id) {
    return byId.get(id);
  }

  /** In order of id. */
  Collection<QueueDestination> all() {
    return byId.values();
  }

  void add(QueueDestination queue) {
    QueueDefinition definition = queue.definition();
    if (byId.put(definition.ref().id(), queue) != null) {
      throw new IllegalStateException("queue id " + definition.ref().id() + " was assigned twice");
    }
    if (TransitQueue.source(definition.arguments()) != null) {
      transit.put(definition.ref().id(), queue);
    }
    if (definition.owner() != null) {
      byOwner.computeIfAbsent(definition.owner(), key -> new LinkedHashSet<>(2)).add(queue);
    }
    if (!definition.ref().replicated()) {
      byLocalShard
          .computeIfAbsent(definition.ref().shard(), key -> new LinkedHashSet<>())
          .add(queue);
    }
  }

  void remove(QueueDestination queue) {
    QueueDefinition definition = queue.definition();
    byId.remove(definition.ref().id());
    transit.remove(definition.ref().id());
    if (definition.owner() != null) {
      removeFrom(byOwner, definition.owner(), queue);
    }
    if (!definition.ref().replicated()) {
      removeFrom(byLocalShard, definition.ref().shard(), queue);
    }
  }

  List<QueueDefinition> transitQueues() {
    return transit.isEmpty()
        ? List.of()
        : transit.values().stream().map(QueueDestination::definition).toList();
  }

  /** A copy, so that the caller can remove queues while it iterates. */
  List<QueueDestination> ownedBy(String owner) {
    return List.copyOf(byOwner.getOrDefault(owner, Set.of()));
  }

  /** The unreplicated queues of a node; a copy. */
  List<QueueDestination> inMemoryOf(int node) {
    return List.copyOf(byLocalShard.getOrDefault(QueueRef.localShard(node), Set.of()));
  }

  private static <K> void removeFrom(
      Map<K, Set<QueueDestination>> index, K key, QueueDestination queue) {
    Set<QueueDestination> queues = index.get(key);
    if (queues != null && queues.remove(queue) && queues.isEmpty()) {
      index.remove(key);
    }
  }
}
