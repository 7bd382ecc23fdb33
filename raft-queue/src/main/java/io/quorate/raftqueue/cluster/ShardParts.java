package io.quorate.raftqueue.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.cluster.backup.BackupSnapshots;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.copy.NodeEraser;
import io.quorate.raftqueue.cluster.copy.ReplicaCopies;
import io.quorate.raftqueue.cluster.replica.CatalogMoves;
import io.quorate.raftqueue.cluster.replica.CatalogQueues;
import io.quorate.raftqueue.cluster.replica.DeadLetterForwarder;
import io.quorate.raftqueue.cluster.replica.LocalGroups;
import io.quorate.raftqueue.cluster.replica.QueueQuarantine;
import io.quorate.raftqueue.cluster.replica.ReplicaComparison;
import io.quorate.raftqueue.cluster.replica.ReplicaRequests;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A node's clients and replicas of shards, and the parts that look after these replicas. */
record ShardParts(
    ShardClients clients,
    ShardReplicas replicas,
    StreamReplicas streams,
    ReplicaCopies copies,
    NodeEraser eraser,
    LocalGroups localGroups,
    ReplicaComparison comparison,
    BackupSnapshots snapshots,
    ReplicaRequests requests,
    QueueQuarantine quarantine) {

  static ShardParts create(
      NodeBasics self,
      PeerParts peers,
      CatalogParts catalog,
      RatisNode raft,
      MeterRegistry meters,
      DeadLetterFormat deadLetters,
      Supplier<Broker> broker)
      throws IOException {
    ClusterConfig config = self.config();
    Consumer<Throwable> fail = self.lifecycle()::fail;
    ShardClients clients = new ShardClients(self, peers);
    CatalogQueues definitions =
        new CatalogQueues(
            self.catalog(),
            catalog.replica(),
            peers.usage().vhostBytes(),
            new CatalogMoves(config, catalog.replica(), broker));
    StreamReplicas streams =
        new StreamReplicas(
            config,
            peers.members(),
            peers.leaders(),
            self.groups(),
            definitions,
            peers.rpc(),
            self.background(),
            fail);
    ReplicaCopies copies =
        new ReplicaCopies(
            new ReplicaCopies.Parts(
                self.groups(),
                peers.members(),
                peers.leaders(),
                peers.rpc(),
                streams,
                self.diskAlarm(),
                fail));
    ShardReplicas replicas =
        new ShardReplicas(
            config,
            peers.members(),
            definitions,
            streams,
            copies,
            catalog.readBarrier()::await,
            CompletableFuture.allOf(self.lifecycle().announced(), catalog.levelGate().opened()),
            () -> self.losses().countDeparted(self.catalog().membership()),
            self.clock(),
            self.records(),
            new DeadLetterForwarder(self.catalog(), deadLetters, self.clock(), broker),
            clients.byShard(),
            peers.links(),
            peers.rpc(),
            fail);
    clients.createMissing();
    LocalGroups local = new LocalGroups(config, raft, self.groups(), replicas, meters, fail);
    ReplicaComparison comparison =
        new ReplicaComparison(self.id(), self.groups(), local, meters, fail);
    BackupSnapshots snapshots =
        new BackupSnapshots(
            config,
            self.groups(),
            replicas::get,
            catalog.readBarrier(),
            streams,
            replicas.snapshotWriter());
    ReplicaRequests requests = new ReplicaRequests(self.groups(), replicas, snapshots);
    QueueQuarantine quarantine =
        new QueueQuarantine(
            self.id(), peers.members(), replicas, requests, peers.rpc(), self.background());
    List.of(replicas.defects(), comparison, quarantine).forEach(self.problems()::add);
    NodeEraser eraser =
        new NodeEraser(
            self.id(),
            config.dataDir().resolve(NodeEraser.DIRECTORY),
            peers.members(),
            peers.rpc(),
            copies,
            self.records());
    return new ShardParts(
        clients,
        replicas,
        streams,
        copies,
        eraser,
        local,
        comparison,
        snapshots,
        requests,
        quarantine);
  }

  /** The memory that the messages of this node take. */
  long residentBytes() {
    return replicas.residentBytes() + streams.listBytes();
  }
}
