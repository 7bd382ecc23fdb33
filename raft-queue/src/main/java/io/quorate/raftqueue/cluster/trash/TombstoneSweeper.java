package io.quorate.raftqueue.cluster.trash;

import io.quorate.log.v1.StoredQueue;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.shard.ShardReplica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Removes the catalog's tombstones when their shards have done with them. One thread at a time
 * calls {@link #tick}.
 */
final class TombstoneSweeper {

  /**
   * A tombstone stays for a whole round, since its queue's first message may still be in the log.
   */
  private static final int ROUND_TICKS = 10;

  private final NodeParts node;
  private Set<Long> seen = Set.of();
  private long ticks;

  TombstoneSweeper(NodeParts node) {
    this.node = node;
  }

  void tick() {
    if (++ticks % ROUND_TICKS != 0) {
      return;
    }
    Set<Long> earlier = seen;
    seen = new HashSet<>();
    Map<Integer, List<Long>> due = new HashMap<>();
    for (TrashLabel label : node.catalog().trashLabels().tombstones()) {
      StoredQueue queue = label.getQueue();
      if (node.leads(queue.getShard())
          || queue.getShard() == QueueRef.localShard(node.config().nodeId())) {
        seen.add(queue.getId());
        if (earlier.contains(queue.getId())) {
          due.computeIfAbsent(queue.getShard(), shard -> new ArrayList<>()).add(queue.getId());
        }
      }
    }
    due.forEach(this::sweep);
  }

  /** After a failure, the next round finds the same tombstones. */
  private void sweep(int shard, List<Long> ids) {
    ShardReplica replica = node.replicas().get(shard);
    if (replica != null) {
      replica
          .ask(
              now ->
                  ids.stream()
                      .filter(
                          id ->
                              now.state().queue(id) == null && now.state().moves().copy(id) == null)
                      .toList())
          .thenAcceptAsync(
              done -> {
                if (!done.isEmpty()) {
                  node.broker().get().changeCatalog(new CatalogChange.ForgetTombstones(done));
                }
              },
              node.background());
    }
  }
}
