package io.quorate.raftqueue.cluster.broker;

import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Chooses the shard of a new queue. Thread-safe. */
public final class QueuePlacement {

  private final int node;
  private final Members members;
  private final LeaderDirectory leaders;
  private final AtomicInteger turns = new AtomicInteger();

  public QueuePlacement(ClusterConfig config, Members members, LeaderDirectory leaders) {
    this.node = config.nodeId();
    this.members = members;
    this.leaders = leaders;
  }

  /**
   * The next shard in turn.
   *
   * @param balanced whether to choose from all shards. Otherwise from those whose preferred leader
   *     is this node; without any, from those that it leads now; without any, from all
   */
  int place(boolean balanced) {
    Membership current = members.current();
    SortedMap<Integer, List<Integer>> replicas = new TreeMap<>(current.shards());
    if (!current.founding().containsAll(replicas.keySet())) {
      replicas.keySet().removeAll(current.founding()); // They may not have a leader yet.
    }
    List<Integer> shards = new ArrayList<>();
    if (!balanced) {
      replicas.forEach(
          (shard, nodes) -> {
            if (nodes.get(0) == node) {
              shards.add(shard);
            }
          });
    }
    if (shards.isEmpty() && !balanced) {
      replicas.keySet().stream().filter(this::isLedHere).forEach(shards::add);
    }
    if (shards.isEmpty()) {
      shards.addAll(replicas.keySet());
    }
    return shards.get((turns.getAndIncrement() & Integer.MAX_VALUE) % shards.size());
  }

  private boolean isLedHere(int shard) {
    LeaderDirectory.Leader leader = leaders.leader(shard);
    return leader != null && leader.node() == node;
  }
}
