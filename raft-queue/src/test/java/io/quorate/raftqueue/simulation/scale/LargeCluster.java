package io.quorate.raftqueue.simulation.scale;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.CatalogRequest;
import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.replica.CatalogLease;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.catalog.replica.PropagationTracker;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.replica.CatalogQueues;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.simulation.SimTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Nodes that each lead one shard and follow two. They share one replica of the catalog: thirty
 * copies of a million queues would not fit into a heap, and would all do the same.
 */
final class LargeCluster implements CatalogReplica.Callbacks, CatalogLease.Timer {

  private static final int ELECTION_MS = 300;
  private static final Message MESSAGE =
      Message.newBuilder().setBody(ByteString.copyFromUtf8("message")).build();

  final SimTime time = new SimTime(0, 0);
  final LocalCatalog catalog =
      new LocalCatalog(
          queue ->
              forEachReplica(queue.ref(), one -> one.definitionDeleted(queue.ref().id(), queue)));
  final QueueDefinitions definitions;

  /** What becomes of dead letters. */
  DeadLetter.Fate letterFate = DeadLetter.Fate.TAKEN;

  private final Map<Integer, LargeNode> nodes = new TreeMap<>();
  private final List<InstantRaft> groups = new ArrayList<>();

  private final PropagationTracker propagation =
      new PropagationTracker(this::nodeIds, this, Integer.MAX_VALUE);
  private final CatalogReplica catalogReplica;

  LargeCluster(int size) {
    catalog.apply(
        0,
        List.of(
            new CatalogChange.PutMembership(Membership.NONE.withLevel(Release.THIS.maxLevel()))));
    catalog.onQueueRedefined(
        queue -> forEachReplica(queue.ref(), one -> one.definitionChanged(queue.ref().id())));
    catalogReplica =
        new CatalogReplica(
            catalog, 1, 1, () -> this, propagation, task -> time.after(0, task), Long.MAX_VALUE);
    definitions = new CatalogQueues(catalog, catalogReplica, new VhostBytes(), null);
    InstantRaft catalogGroup = new InstantRaft(RaftGroup.CATALOG, time);
    catalogGroup.add(1, catalogReplica);
    catalogReplica.join(catalogGroup);
    catalogGroup.elect();
    for (int id = 1; id <= size; id++) {
      nodes.put(id, new LargeNode(id, this, size));
    }
    for (int shard = 0; shard < size; shard++) {
      InstantRaft group = new InstantRaft(shard, time);
      groups.add(group);
      for (int i = 0; i < 3; i++) {
        nodes.get((shard + i) % size + 1).addReplica(group);
      }
      group.elect();
    }
    pass(2_000);
  }

  Collection<LargeNode> nodes() {
    return nodes.values();
  }

  Set<Integer> nodeIds() {
    return nodes.keySet();
  }

  private void forEachReplica(QueueRef queue, Consumer<ShardReplica> action) {
    for (LargeNode node : nodes()) {
      ShardReplica replica = node.replicas.get(queue.shard());
      if (replica != null) {
        action.accept(replica);
      }
    }
  }

  void pass(long ms) {
    time.pass(ms * 1_000);
  }

  <T> T await(CompletableFuture<T> reply) {
    for (int ms = 0; !reply.isDone(); ms++) {
      if (ms == 60_000) {
        throw new AssertionError("no reply within a minute");
      }
      pass(1);
    }
    return reply.join();
  }

  /** The shards that it has led have their next leader after an election. */
  void kill(int node) {
    nodes.remove(node).kill();
    for (InstantRaft group : groups) {
      if (group.remove(node)) {
        nodes().forEach(other -> other.clients.get(group.id()).leaderLost());
        time.after(ELECTION_MS * 1_000, group::elect);
      }
    }
  }

  /** The messages of a shard, as its leader's replica counts them: that wakes no queue. */
  long messages(int shard) {
    return nodes.get(groups.get(shard).leader()).replicas.get(shard).stats().messages();
  }

  long residentBytes(int shard) {
    return nodes.get(groups.get(shard).leader()).replicas.get(shard).stats().residentBytes();
  }

  // ---- clients

  /** That of the last node, which the tests do not kill. */
  ShardClient client(int shard) {
    return client(groups.size(), shard);
  }

  ShardClient client(int node, int shard) {
    return nodes.get(node).clients.get(shard);
  }

  CompletableFuture<CatalogResult> change(CatalogChange change) {
    return catalogReplica.changeCatalog(change);
  }

  CompletableFuture<QueueRef> declare(String name, int shard, Map<String, Object> arguments) {
    return change(
            new CatalogChange.DeclareQueue("/", name, true, false, false, null, shard, arguments))
        .thenApply(result -> ((CatalogResult.Queue) result).queue().ref());
  }

  void putPolicy(String name, String pattern, Map<String, Object> settings) {
    await(
        change(
            new CatalogChange.PutPolicy(
                new PolicyDefinition("/", name, false, pattern, "all", 0, settings))));
  }

  CompletableFuture<Outcome> publish(QueueRef queue) {
    return publish(queue, Enqueue.newBuilder());
  }

  CompletableFuture<Outcome> publish(QueueRef queue, Enqueue.Builder options) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    client(queue.shard())
        .publish(options.addQueueIds(queue.id()).setMessage(MESSAGE), 0, outcome::complete);
    return outcome;
  }

  // ---- the catalog

  @Override
  public void sendToLeader(CatalogRequest request) {
    time.after(100, () -> catalogReplica.handleRequest(request, catalogReplica::handleReply));
  }

  @Override
  public void onApplied(long index) {
    for (LargeNode node : nodes()) {
      node.replicas.values().forEach(ShardReplica::catalogChanged);
      time.after(100, () -> propagation.setApplied(node.id, index));
    }
  }

  @Override
  public void onRestored() {}

  @Override
  public void onLeading(long epoch) {}

  @Override
  public void onNotLeading(long epoch) {}

  @Override
  public void onLogFailed(Throwable cause) {
    throw new AssertionError(cause);
  }

  @Override
  public long nanos() {
    return time.now() * 1_000;
  }

  @Override
  public void schedule(Runnable task, long delayMs) {
    time.after(delayMs * 1_000, task);
  }
}
