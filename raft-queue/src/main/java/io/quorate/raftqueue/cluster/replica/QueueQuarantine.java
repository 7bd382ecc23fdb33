package io.quorate.raftqueue.cluster.replica;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.QuarantineReply;
import io.quorate.link.v1.QuarantineRequest;
import io.quorate.log.v1.Quarantine;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.link.InboundLink;
import io.quorate.raftqueue.queue.QuarantineOrders.Order;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.thread.PeriodicTask;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the order to set a queue aside to the replicas of its shard, and names the queues that are
 * set aside. Whether replicas agree does not depend on this class: see {@link
 * io.quorate.raftqueue.queue.Quarantines}. Thread-safe.
 */
public final class QueueQuarantine implements Problem.Source {

  private static final Logger LOG = LoggerFactory.getLogger(QueueQuarantine.class);

  private static final long CATCH_UP_MS = 1_000;

  private final int node;
  private final Members members;
  private final ShardReplicas replicas;
  private final ReplicaRequests local;
  private final NodeRpc rpc;
  private final ScheduledExecutorService background;

  public QueueQuarantine(
      int node,
      Members members,
      ShardReplicas replicas,
      ReplicaRequests local,
      NodeRpc rpc,
      ScheduledExecutorService background) {
    this.node = node;
    this.members = members;
    this.replicas = replicas;
    this.local = local;
    this.rpc = rpc;
    this.background = background;
  }

  public void start() {
    PeriodicTask.schedule(
        background, CATCH_UP_MS, "quarantine", () -> replicas.forEach(this::fetchMissedOrder));
  }

  // ---- the operator's command

  /** See {@link ClusterStatus#quarantine}. */
  public CompletableFuture<List<Integer>> order(QueueRef queue) {
    if (!queue.replicated() || queue.id() <= 0) { // an outbox has no name, and a number below 0
      return RefusedException.future(
          Reason.PRECONDITION_FAILED, "only a replicated queue can be set aside");
    }
    List<Integer> nodes = members.replicas(queue.shard());
    if (nodes.isEmpty()) {
      return RefusedException.future(
          Reason.NOT_FOUND, "shard " + queue.shard() + " does not exist");
    }
    QuarantineRequest query = QuarantineRequest.newBuilder().setShard(queue.shard()).build();
    return askAll(nodes, query)
        .thenCompose(
            found -> {
              Order order = decide(queue, nodes.size(), found.values());
              return askAll(
                  nodes,
                  query.toBuilder().setOrder(order.quarantine()).setTerm(order.term()).build());
            })
        .thenApply(ordered -> toRestart(nodes.size(), ordered));
  }

  /**
   * The order for a shard that is down because of a queue.
   *
   * @param replies of those of its replicas that have replied
   * @throws RefusedException if the shard is in another state
   */
  static Order decide(QueueRef queue, int replicas, Collection<QuarantineReply> replies) {
    List<QuarantineReply> stopped =
        replies.stream().filter(one -> one.getStoppedAt().getQueueId() == queue.id()).toList();
    if (stopped.stream().anyMatch(QuarantineReply::getFailedAgain)) {
      throw refusal("the queue is set aside, and fails all the same: it needs a fixed release");
    }
    if (replies.stream()
        .flatMap(one -> one.getRecordedList().stream())
        .anyMatch(one -> one.getQueueId() == queue.id())) {
      throw refusal("the queue is set aside already");
    }
    List<Quarantine> entries = stopped.stream().map(QuarantineReply::getStoppedAt).toList();
    int most = 0;
    for (Quarantine entry : entries) {
      most = Math.max(most, Collections.frequency(entries, entry));
      if (2 * most >= replicas) { // the others are no majority
        return new Order(
            entry, replies.stream().mapToLong(QuarantineReply::getTerm).max().orElseThrow());
      }
    }
    throw refusal(
        "shard %d is not down because of this queue: expected that %d of its %d replicas have stopped at the same entry of it, got %d"
            .formatted(queue.shard(), (replicas + 1) / 2, replicas, most));
  }

  private static RefusedException refusal(String text) {
    return new RefusedException(Reason.PRECONDITION_FAILED, text);
  }

  private static List<Integer> toRestart(int replicas, Map<Integer, QuarantineReply> ordered) {
    if (2 * ordered.size() <= replicas) {
      throw new RefusedException(
          Reason.UNAVAILABLE,
          "only the nodes %s have stored the order, of %d with a replica: repeat the command"
              .formatted(ordered.keySet(), replicas));
    }
    return ordered.entrySet().stream()
        .filter(reply -> reply.getValue().hasStoppedAt())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** By node, without those that fail to reply. */
  private CompletableFuture<Map<Integer, QuarantineReply>> askAll(
      List<Integer> nodes, QuarantineRequest request) {
    return NodeRpc.gather(
        new TreeSet<>(nodes),
        other -> other == node ? handle(request) : rpc.quarantine(other, request));
  }

  // ---- this node's replicas

  public void onRequest(InboundLink link, QuarantineRequest request) {
    handle(request)
        .exceptionally(
            failure ->
                QuarantineReply.newBuilder()
                    .setFailure(RefusedException.cause(failure).toString())
                    .build())
        .thenAccept(
            reply ->
                link.send(
                    FromNode.newBuilder()
                        .setQuarantine(reply.toBuilder().setId(request.getId()))
                        .build()));
  }

  private CompletableFuture<QuarantineReply> handle(QuarantineRequest request) {
    ShardReplica replica = replicas.get(request.getShard());
    if (replica == null) {
      return RefusedException.future(Reason.UNAVAILABLE, "this node has no replica of the shard");
    }
    return request.hasOrder()
        ? store(replica, new Order(request.getOrder(), request.getTerm()))
            .thenApply(done -> describe(replica))
        : CompletableFuture.completedFuture(describe(replica));
  }

  private QuarantineReply describe(ShardReplica replica) {
    ClusterStatus.Group group = local.status(replica.shard());
    QuarantineReply.Builder reply =
        QuarantineReply.newBuilder()
            .setTerm(group == null ? 0 : group.term())
            .addAllRecorded(replica.quarantines());
    ShardReplica.Stop stop = replica.stoppedAt();
    if (stop != null) {
      reply.setStoppedAt(stop.entry()).setFailedAgain(stop.despiteQuarantine());
    }
    return reply.build();
  }

  private CompletableFuture<Void> store(ShardReplica replica, Order order) {
    return CompletableFuture.supplyAsync(() -> replicas.order(replica, order), background)
        .thenCompose(ordered -> ordered)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                LOG.warn(
                    "shard {}: cannot store the order to set a queue aside: {}",
                    replica.shard(),
                    failure.toString());
              }
            });
  }

  /** A replica that was down or did not exist at the command gets the order from the others. */
  private void fetchMissedOrder(ShardReplica replica) {
    ShardReplica.Stop stop = replica.stoppedAt();
    if (stop == null || stop.despiteQuarantine() || replicas.awaitsRestart(replica.shard())) {
      return;
    }
    askAll(
            members.replicas(replica.shard()),
            QuarantineRequest.newBuilder().setShard(replica.shard()).build())
        .thenAccept(
            found -> {
              if (found.values().stream()
                  .anyMatch(other -> other.getRecordedList().contains(stop.entry()))) {
                store(replica, new Order(stop.entry(), Long.MAX_VALUE)); // the log has decided
              }
            });
  }

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    replicas.forEach(
        replica -> {
          for (Quarantine one : replica.quarantines()) {
            var queue = replicas.definitions().find(one.getQueueId());
            if (queue != null) {
              problems.add(
                  Problem.failure(
                      Problem.Kind.QUEUE_QUARANTINED,
                      null,
                      replica.shard(),
                      "%s of shard %d is set aside because of a defect: it refuses publishers and consumers until you delete it"
                          .formatted(ShardDefects.name(queue), replica.shard())));
            }
          }
        });
    return problems;
  }
}
