package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.VhostBytes;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What counts towards the quotas of virtual hosts, as operators are told. */
public record QuotaUse(VhostBytes bytes, Catalog catalog, ClusterStatus status) {

  /**
   * The leaders report their bytes unasked, so the sum is null while one of the queues has no
   * leader that this node reaches.
   */
  public @Nullable Long of(String vhost) {
    Set<Integer> led = new HashSet<>();
    status.nodes().stream()
        .filter(ClusterStatus.Node::reachable)
        .forEach(node -> led.add(QueueRef.localShard(node.id())));
    status.groups().stream()
        .filter(
            group ->
                group.id() >= 0 && group.leader() != null && status.isReachable(group.leader()))
        .forEach(group -> led.add(group.id()));
    boolean isKnown =
        catalog.countQueues(shard -> !led.contains(shard)) == 0 // spares a look at each queue
            || catalog.queues(vhost).stream().allMatch(queue -> led.contains(queue.ref().shard()));
    return isKnown ? bytes.used(vhost) : null;
  }
}
