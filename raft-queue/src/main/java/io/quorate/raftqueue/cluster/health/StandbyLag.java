package io.quorate.raftqueue.cluster.health;

import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.raft.RaftGroup;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * How far each standby node is behind: it has everything that was confirmed longer ago than its
 * lag. A standby measures this itself, so the figure is still there when the other nodes are gone.
 * Its pings tell the others. Thread-safe.
 */
public final class StandbyLag {

  /** How often a standby node calls {@link #askLeaders}. */
  public static final long ASK_MS = 250;

  private final int self;
  private final Members members;
  private final Map<Integer, RaftGroup> groups;
  private final LeaderDirectory leaders;
  private final NodeRpc rpc;
  private final Map<Integer, ReplicaAge> ages = new ConcurrentHashMap<>();

  /** The moments up to which other standby nodes have everything, by node. */
  private final Map<Integer, Long> reportedNanos = new ConcurrentHashMap<>();

  /**
   * @param groups the groups with a replica on this node, by number
   */
  public StandbyLag(
      int self,
      Members members,
      Map<Integer, RaftGroup> groups,
      LeaderDirectory leaders,
      NodeRpc rpc) {
    this.self = self;
    this.members = members;
    this.groups = groups;
    this.leaders = leaders;
    this.rpc = rpc;
  }

  /** Asks the leader of each group how far it has committed. */
  public void askLeaders() {
    if (members.isStandby(self)) {
      groups.values().forEach(this::askLeader);
    }
  }

  private void askLeader(RaftGroup group) {
    LeaderDirectory.Leader leader = leaders.leader(group.id());
    if (leader == null || leader.node() == self) {
      return;
    }
    long askedNanos = System.nanoTime();
    rpc.commitIndex(leader.node(), group.id())
        .thenAccept(known -> known.ifPresent(index -> age(group.id()).onAnswer(askedNanos, index)));
  }

  private ReplicaAge age(int group) {
    return ages.computeIfAbsent(group, id -> new ReplicaAge());
  }

  /** Returns null for a node that is no standby, or is not known to have caught up once. */
  public @Nullable Duration of(int node) {
    if (!members.isStandby(node)) {
      return null;
    }
    Long completeNanos = node == self ? ownCompleteNanos() : reportedNanos.get(node);
    return completeNanos == null ? null : Duration.ofNanos(System.nanoTime() - completeNanos);
  }

  private @Nullable Long ownCompleteNanos() {
    long oldest = System.nanoTime();
    boolean isKnown = true;
    for (int id : members.current().groups().keySet()) {
      RaftGroup group = groups.get(id);
      OptionalLong complete =
          age(id).completeUntil(group == null ? -1 : group.status().commitIndex());
      isKnown &= complete.isPresent();
      if (complete.isPresent() && complete.getAsLong() - oldest < 0) {
        oldest = complete.getAsLong();
      }
    }
    return isKnown ? oldest : null;
  }

  public void report(Ping.Builder ping) {
    Duration lag = of(self);
    if (lag != null) {
      ping.setStandbyLagMs(lag.toMillis());
    }
  }

  public void read(int node, Ping ping) {
    if (ping.hasStandbyLagMs()) {
      long lagNanos = Duration.ofMillis(ping.getStandbyLagMs()).toNanos();
      reportedNanos.put(node, System.nanoTime() - lagNanos);
    } else {
      reportedNanos.remove(node);
    }
  }
}
