package io.quorate.raftqueue.cluster.balance;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.link.v1.CostReport;
import io.quorate.link.v1.ShardCost;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.thread.CpuShare;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Collects what the leaders of the shards have measured, and replies for those on this node. Each
 * question ends one interval of measurement and begins the next. Thread-safe.
 */
final class CostReports {

  private static final ByteString QUESTION = ByteString.copyFromUtf8("costs:");

  /** To copy a longer queue would cost more than it saves. */
  private static final long MAX_QUEUE_BYTES = 256L << 20;

  private final ClusterStatus status;
  private final LocalCatalog catalog;
  private final ShardReplicas replicas;
  private final CpuShare processUsage = CpuShare.ofProcess();

  CostReports(ClusterStatus status, LocalCatalog catalog, ShardReplicas replicas) {
    this.status = status;
    this.catalog = catalog;
    this.replicas = replicas;
  }

  void start() {
    status.onAsked(QUESTION, nothing -> reply());
  }

  private CompletableFuture<ByteString> reply() {
    return NodeRpc.gather(catalog.membership().shards().keySet(), this::report)
        .thenApply(
            shards ->
                CostReport.newBuilder()
                    .addAllShards(shards.values())
                    .setProcessUsage(processUsage.take())
                    .build()
                    .toByteString());
  }

  private CompletableFuture<@Nullable ShardCost> report(int shard) {
    ShardReplica replica = replicas.get(shard);
    return replica == null
        ? CompletableFuture.completedFuture(null)
        : replica.reportCost(status.nodeId());
  }

  /** Never fails. Leaves out the shards whose leaders do not reply, or are new. */
  CompletableFuture<Collection<ShardLoad>> collect(Membership current) {
    return NodeRpc.gather(
            current.members(), node -> status.ask(node, QUESTION).thenApply(CostReports::parse))
        .thenApply(
            replies -> {
              Map<Integer, ShardLoad> loads = new HashMap<>();
              for (CostReport report : replies.values()) {
                for (ShardCost shard : report.getShardsList()) {
                  List<Integer> nodes = current.shards().get(shard.getShard());
                  if (nodes != null) {
                    loads.put(shard.getShard(), load(shard, nodes.get(0), usage(report)));
                  }
                }
              }
              return loads.values();
            });
  }

  private static CostReport parse(ByteString reply) {
    try {
      return CostReport.parseFrom(reply);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A node can run out of processors, or of threads for the shards that it leads. */
  private static double usage(CostReport report) {
    return Math.max(
        report.getProcessUsage(),
        report.getShardsList().stream().mapToDouble(ShardCost::getThreadUsage).average().orElse(0));
  }

  private ShardLoad load(ShardCost shard, int node, double usage) {
    Map<Long, Integer> clientNodes = new HashMap<>();
    Map<Long, Double> movable = new HashMap<>();
    for (ShardCost.Queue queue : shard.getQueuesList()) {
      if (queue.getBytes() <= MAX_QUEUE_BYTES && canMove(queue.getId(), shard.getShard())) {
        movable.put(queue.getId(), queue.getCost());
        if (queue.getClientNode() != 0 && followsClients(queue.getId())) {
          clientNodes.put(queue.getId(), queue.getClientNode());
        }
      }
    }
    return new ShardLoad(
        shard.getShard(),
        node,
        shard.getCost(),
        catalog.countQueues(id -> id == shard.getShard()),
        movable,
        clientNodes,
        usage);
  }

  /** Not if somebody has chosen its place. */
  private boolean followsClients(long queueId) {
    QueueDefinition queue = catalog.queue(queueId);
    return queue != null
        && !catalog.wasMovedByOperator(queueId)
        && !QueueArgument.asksForBalance(queue.arguments());
  }

  /** Whether a queue is still in a shard, and of a kind that can leave it. */
  boolean canMove(long queueId, int fromShard) {
    QueueDefinition queue = catalog.queue(queueId);
    return queue != null
        && queue.ref().shard() == fromShard
        && catalog.obstacleToMove(queue) == null;
  }
}
