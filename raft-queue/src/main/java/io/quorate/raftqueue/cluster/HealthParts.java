package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.health.DiskReports;
import io.quorate.raftqueue.cluster.health.FitnessMonitor;
import io.quorate.raftqueue.cluster.health.HaltedReaders;
import io.quorate.raftqueue.cluster.health.SlowCluster;
import io.quorate.raftqueue.cluster.health.Watchdog;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parts that watch whether a node is fit. */
record HealthParts(
    FitnessMonitor fitness,
    Watchdog watchdog,
    HaltedReaders haltedReaders,
    DiskReports diskReports) {

  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /** The log may be on a disk that hangs, and the other threads of the node may be stuck. */
  private static final Executor LOGGER = DaemonThreads.onDemand("quorate-watchdog-log", 1);

  static HealthParts create(
      NodeBasics self,
      PeerParts peers,
      ShardParts shards,
      RatisNode raft,
      Readiness readiness,
      Supplier<Broker> broker) {
    int timeoutMs = self.config().settings().millis(ClusterSettings.ELECTION_TIMEOUT_MIN);
    Watchdog watchdog = new Watchdog(self.id(), timeoutMs, HealthParts::log);
    HaltedReaders haltedReaders =
        new HaltedReaders(self.id(), stream -> broker.get().streams().stats(stream));
    FitnessMonitor fitness =
        new FitnessMonitor(
            self.config(),
            self.incarnation(),
            new FitnessMonitor.Parts(
                self.groups(),
                shards.replicas(),
                shards.copies(),
                peers.members(),
                peers.leaders(),
                peers.links(),
                self.diskAlarm(),
                peers.diskSpace(),
                self.problems(),
                watchdog),
            readiness::isReady,
            readiness.levelGate()::leavesShardsToOthers,
            self.background(),
            self.lifecycle()::fail);
    DiskReports diskReports = new DiskReports(self.id(), self.catalog());
    SlowCluster slow =
        new SlowCluster(self.id(), timeoutMs, raft::repeatedPauseMs, raft::promiseMs);
    List.of(slow, fitness, watchdog, haltedReaders, diskReports).forEach(self.problems()::add);
    return new HealthParts(fitness, watchdog, haltedReaders, diskReports);
  }

  private static void log(String stall) {
    LOGGER.execute(() -> LOG.warn("{}", stall));
  }
}
