package io.quorate.raftqueue.cluster;

import io.quorate.link.v1.Origin;
import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.cluster.balance.QueueBalancer;
import io.quorate.raftqueue.cluster.trash.ClusterTrash;
import io.quorate.raftqueue.limits.NodeAlarms;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.shard.ShardReplica;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects what the parts of this node tell other nodes in pings, and hands them what others tell.
 */
final class Pings {
  /** An idle node pings all others, and answers their pings, within a moment. */
  private static final long REPORT_LIFE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private record Report(Ping content, long madeNanos) {}

  private final NodeBasics self;
  private final PeerParts peers;
  private final NodeNetwork network;
  private final ShardParts shards;
  private final HealthParts health;
  private final ClusterTrash trash;
  private final QueueBalancer queueBalancer;
  private final Supplier<Origin> origin;
  private volatile @Nullable Report report;

  Pings(
      NodeBasics self,
      PeerParts peers,
      NodeNetwork network,
      ShardParts shards,
      HealthParts health,
      ClusterTrash trash,
      QueueBalancer queueBalancer,
      Supplier<Origin> origin) {
    this.self = self;
    this.peers = peers;
    this.network = network;
    this.shards = shards;
    this.health = health;
    this.trash = trash;
    this.queueBalancer = queueBalancer;
    this.origin = origin;
  }

  Ping next() {
    long now = System.nanoTime();
    Report last = report;
    if (last == null || now - last.madeNanos() > REPORT_LIFE_NANOS) {
      last = new Report(describeNode(), now);
      report = last;
    }
    return last.content().toBuilder().setClockMs(System.currentTimeMillis()).build();
  }

  private Ping describeNode() {
    Ping.Builder ping =
        self.flowControl().alarms(self.id()).toPing().toBuilder()
            .setOrigin(origin.get())
            .addAllProblems(self.problems().report())
            .putAllSilentMs(network.router().heardNodes())
            .setFitness(health.fitness().report(self.id()).toMessage())
            .setFreeDiskBytes(self.diskAlarm().bytesUntilAlarm());
    for (int group : peers.links().ledGroups()) {
      ShardReplica replica = shards.replicas().get(group);
      if (replica != null) {
        ping.putShardBytes(
            group, replica.stats().messageBytes() + shards.streams().storedBytes(group));
      }
    }
    peers.standings().report(ping);
    peers.standbyLag().report(ping);
    network.identity().report(ping);
    peers.usage().report(ping);
    health.diskReports().report(ping);
    trash.report(ping);
    shards.eraser().report(ping);
    shards.comparison().report(ping);
    queueBalancer.report(ping);
    Ping sent = ping.build();
    peers.diskSpace().read(self.id(), sent);
    return sent;
  }

  void read(int node, Ping ping) {
    self.flowControl()
        .setAlarms(
            node, peers.members().isStandby(node) ? NodeAlarms.NONE : NodeAlarms.fromPing(ping));
    network.founding().read(node, ping.getOrigin());
    peers.standings().read(node, ping);
    peers.standbyLag().read(node, ping);
    network.identity().read(node, ping);
    peers.usage().read(ping);
    queueBalancer.read(node, ping);
    peers.diskSpace().read(node, ping);
    health.diskReports().read(node, ping);
    trash.read(node, ping);
    network.raft().onPing(node, PeerLink.PING_MS);
    health.fitness().onPing(node, ping);
    self.problems().read(node, ping);
    if (!self.losses().isRefused(node)) { // its replicas are from before the recovery
      shards.comparison().read(node, ping);
      shards.eraser().read(node, ping);
    }
  }
}
