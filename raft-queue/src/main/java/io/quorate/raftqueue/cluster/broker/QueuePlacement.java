package io.quorate.raftqueue.cluster.broker;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Chooses the shard of a new queue. Thread-safe. */
public final class QueuePlacement {

  private final int node;
  private final Members members;
  private final LeaderDirectory leaders;
  private final AtomicInteger turns = new AtomicInteger();
  private volatile @Nullable Choices choices;

  /**
   * The shards that take new queues under one membership.
   *
   * @param own those whose preferred leader is this node
   */
  private record Choices(Membership membership, List<Integer> all, List<Integer> own) {}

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
    Choices current = choices();
    List<Integer> shards = balanced ? current.all() : current.own();
    if (shards.isEmpty()) {
      shards = current.all().stream().filter(this::isLedHere).toList();
    }
    if (shards.isEmpty()) {
      shards = current.all();
    }
    return shards.get((turns.getAndIncrement() & Integer.MAX_VALUE) % shards.size());
  }

  @SuppressWarnings("ReferenceEquality") // to compare memberships would take as long
  private Choices choices() {
    Membership current = members.current();
    Choices known = choices;
    if (known != null && known.membership() == current) {
      return known;
    }
    SortedMap<Integer, List<Integer>> replicas = new TreeMap<>(current.shards());
    if (!current.founding().containsAll(replicas.keySet())) {
      replicas.keySet().removeAll(current.founding()); // They may not have a leader yet.
    }
    List<Integer> all = List.copyOf(replicas.keySet());
    replicas.values().removeIf(nodes -> nodes.get(0) != node);
    Choices made = new Choices(current, all, List.copyOf(replicas.keySet()));
    choices = made;
    return made;
  }

  private boolean isLedHere(int shard) {
    LeaderDirectory.Leader leader = leaders.leader(shard);
    return leader != null && leader.node() == node;
  }
}
