package io.quorate.raftqueue.cluster.peer;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.BlocksQuery;
import io.quorate.link.v1.BlocksReply;
import io.quorate.link.v1.ContentsReply;
import io.quorate.link.v1.CopyRead;
import io.quorate.link.v1.CopyReply;
import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.ErasureQuery;
import io.quorate.link.v1.ErasureReply;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.MessagesQuery;
import io.quorate.link.v1.MessagesReply;
import io.quorate.link.v1.QuarantineReply;
import io.quorate.link.v1.QuarantineRequest;
import io.quorate.link.v1.RecoveryQuery;
import io.quorate.link.v1.RecoveryReply;
import io.quorate.link.v1.ReplicaReply;
import io.quorate.link.v1.SnapshotRead;
import io.quorate.link.v1.SnapshotRelease;
import io.quorate.link.v1.SnapshotReply;
import io.quorate.link.v1.SnapshotRequest;
import io.quorate.link.v1.ToNode;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.link.PeerLink;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;

/**
 * Requests to other nodes about their replicas; {@code ReplicaRequests} replies to them. A request
 * fails without a reply in time, or when the link ends. Thread-safe.
 */
public final class NodeRpc {

  private static final long STATUS_TIMEOUT_MS = 1_000;
  private static final long RECOVERY_TIMEOUT_MS = 3_000;
  private static final long USAGE_TIMEOUT_MS = 3_000;
  private static final long MESSAGES_TIMEOUT_MS = 5_000;
  private static final long ADMIN_TIMEOUT_MS = 10_000;
  private static final long TRANSFER_TIMEOUT_MS = 10_000;
  private static final long QUARANTINE_TIMEOUT_MS = 4_000;
  private static final long READ_TIMEOUT_MS = 60_000;
  public static final Duration READ_TIMEOUT = Duration.ofMillis(READ_TIMEOUT_MS);
  public static final long SNAPSHOT_TIMEOUT_MS = 120_000;

  private record Request(int other, CompletableFuture<FromNode> reply) {
    void fail(String text) {
      reply.completeExceptionally(new RefusedException(Reason.UNAVAILABLE, text));
    }
  }

  private final NodeLinks links;
  private final Standings standings;
  private final Map<Long, Request> pending = new ConcurrentHashMap<>();
  private final AtomicLong ids = new AtomicLong();

  public NodeRpc(NodeLinks links, Standings standings) {
    this.links = links;
    this.standings = standings;
  }

  /** The status of another node's replica of a group. */
  public CompletableFuture<ClusterStatus.Replica> replicaStatus(int other, int group) {
    return request(
            other,
            STATUS_TIMEOUT_MS,
            (message, id) -> message.getReplicaQueryBuilder().setId(id).setGroup(group))
        .thenApply(
            reply -> {
              if (reply.getReplica().hasStanding()) {
                standings.read(other, group, reply.getReplica().getStanding());
              }
              return replica(other, reply.getReplica());
            });
  }

  /** All that a group has committed, if the node leads it with a lease; else empty. */
  public CompletableFuture<OptionalLong> commitIndex(int leader, int group) {
    return request(
            leader,
            STATUS_TIMEOUT_MS,
            (message, id) ->
                message.getReplicaQueryBuilder().setId(id).setGroup(group).setNeedsLease(true))
        .thenApply(
            reply ->
                reply.getReplica().getRole().equals("LEADER")
                    ? OptionalLong.of(reply.getReplica().getCommitIndex())
                    : OptionalLong.empty());
  }

  private static ClusterStatus.Replica replica(int node, ReplicaReply reply) {
    return new ClusterStatus.Replica(
        node,
        reply.getRole(),
        reply.getTerm(),
        reply.getCommitIndex(),
        reply.getAppliedIndex(),
        reply.getMembersList(),
        reply.getCopiesList().stream().map(NodeRpc::copy).toList());
  }

  private static ClusterStatus.Copy copy(ReplicaReply.Copy copy) {
    return new ClusterStatus.Copy(
        copy.getToNode(), copy.getSentBytes(), copy.getTotalBytes(), copy.getElapsedMs());
  }

  /** See {@link ClusterStatus#ask}. */
  public CompletableFuture<ByteString> ask(int other, ByteString request) {
    return request(
            other,
            ADMIN_TIMEOUT_MS,
            (message, id) -> message.getAdminBuilder().setId(id).setRequest(request))
        .thenApply(reply -> reply.getAdmin().getReply());
  }

  /** See {@link PeerUsage}. */
  CompletableFuture<Long> usage(int other, String what) {
    return request(
            other,
            USAGE_TIMEOUT_MS,
            (message, id) -> message.getUsageQueryBuilder().setId(id).setWhat(what))
        .thenApply(reply -> reply.getUsage().getCount());
  }

  /** Transfers the leadership of a group from another node. */
  public CompletableFuture<Void> transferLeadership(int other, int group, int toNode) {
    return request(
            other,
            TRANSFER_TIMEOUT_MS,
            (message, id) ->
                message.getTransferBuilder().setId(id).setGroup(group).setToNode(toNode))
        .thenApply(reply -> null);
  }

  /** Messages of a queue from another node's replica; as {@code ReplicaRequests} has them. */
  public CompletableFuture<Map<Long, Message>> messages(
      int other, int shard, long queueId, List<Long> positions) {
    MessagesQuery.Builder query =
        MessagesQuery.newBuilder().setShard(shard).setQueueId(queueId).addAllPositions(positions);
    return request(
            other, MESSAGES_TIMEOUT_MS, (message, id) -> message.setMessagesQuery(query.setId(id)))
        .thenApply(reply -> byPosition(reply.getMessages()));
  }

  private static Map<Long, Message> byPosition(MessagesReply reply) {
    Map<Long, Message> messages = new HashMap<>();
    for (int i = 0; i < Math.min(reply.getPositionsCount(), reply.getMessagesCount()); i++) {
      messages.put(reply.getPositions(i), reply.getMessages(i));
    }
    return messages;
  }

  /** See {@code StreamReplicas}. */
  public CompletableFuture<BlocksReply> readBlocks(int other, BlocksQuery.Builder query) {
    return request(other, READ_TIMEOUT_MS, (message, id) -> message.setBlocksQuery(query.setId(id)))
        .thenApply(FromNode::getBlocks);
  }

  /** See {@code SegmentCopier} and {@code ReplicaCopier}. */
  public CompletableFuture<CopyReply> copySegments(int other, CopyRequest.Builder request) {
    return request(other, READ_TIMEOUT_MS, (message, id) -> message.setCopy(request.setId(id)))
        .thenApply(FromNode::getCopy);
  }

  /** See {@code CopySource}. */
  public CompletableFuture<ByteString> readCopy(int other, CopyRead.Builder read) {
    return request(other, READ_TIMEOUT_MS, (message, id) -> message.setCopyRead(read.setId(id)))
        .thenApply(reply -> reply.getSnapshotData().getData());
  }

  /** The messages and segments that another node's replica of a shard has. */
  public CompletableFuture<ContentsReply> contents(int other, int shard) {
    return request(
            other,
            MESSAGES_TIMEOUT_MS,
            (message, id) -> message.getContentsQueryBuilder().setId(id).setShard(shard))
        .thenApply(FromNode::getContents);
  }

  /** See {@code NodeEraser}. */
  public CompletableFuture<ErasureReply> erasure(int other, ErasureQuery.Builder query) {
    return request(other, ADMIN_TIMEOUT_MS, (message, id) -> message.setErasure(query.setId(id)))
        .thenApply(FromNode::getErasure);
  }

  /** See {@code QueueQuarantine}. */
  public CompletableFuture<QuarantineReply> quarantine(int other, QuarantineRequest request) {
    return request(
            other,
            request.hasOrder() ? ADMIN_TIMEOUT_MS : QUARANTINE_TIMEOUT_MS,
            (message, id) -> message.setQuarantine(request.toBuilder().setId(id)))
        .thenApply(FromNode::getQuarantine);
  }

  /** See {@code BackupSnapshots.handle}. */
  public CompletableFuture<SnapshotReply> requestSnapshot(int other, SnapshotRequest request) {
    return request(
            other,
            SNAPSHOT_TIMEOUT_MS,
            (message, id) -> message.setSnapshot(request.toBuilder().setId(id)))
        .thenApply(FromNode::getSnapshot);
  }

  /** See {@code BackupSnapshots.read}. */
  public CompletableFuture<ByteString> readSnapshot(
      int other, long snapshot, int file, long offset) {
    SnapshotRead.Builder read =
        SnapshotRead.newBuilder().setSnapshot(snapshot).setFile(file).setOffset(offset);
    return request(other, READ_TIMEOUT_MS, (message, id) -> message.setSnapshotRead(read.setId(id)))
        .thenApply(reply -> reply.getSnapshotData().getData());
  }

  /** Without effect if the node cannot be reached: it releases them by itself then. */
  public void releaseSnapshot(int other, long snapshot) {
    PeerLink link = links.peer(other);
    if (link != null && link.isUp()) {
      ToNode message =
          ToNode.newBuilder()
              .setSnapshotRelease(SnapshotRelease.newBuilder().setSnapshot(snapshot))
              .build();
      link.execute(() -> link.send(message));
    }
  }

  /** See {@code Survey}. */
  public CompletableFuture<RecoveryReply> recovery(int other, RecoveryQuery query) {
    return request(
            other,
            RECOVERY_TIMEOUT_MS,
            (message, id) -> message.setRecoveryQuery(query.toBuilder().setId(id)))
        .thenApply(FromNode::getRecovery);
  }

  /**
   * @param request writes the request with its id into the message
   */
  private CompletableFuture<FromNode> request(
      int other, long timeoutMs, ObjLongConsumer<ToNode.Builder> request) {
    PeerLink link = links.peer(other);
    if (link == null || !link.isUp()) {
      return RefusedException.future(Reason.UNAVAILABLE, "node " + other + " cannot be reached");
    }
    long id = ids.incrementAndGet();
    CompletableFuture<FromNode> reply = new CompletableFuture<>();
    pending.put(id, new Request(other, reply));
    ToNode.Builder message = ToNode.newBuilder();
    request.accept(message, id);
    link.execute(() -> link.send(message.build()));
    return reply
        .orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
        .whenComplete((done, failure) -> pending.remove(id));
  }

  public void onReply(FromNode reply) {
    switch (reply.getKindCase()) {
      case REPLICA -> end(reply.getReplica().getId(), "", reply);
      case TRANSFER -> end(reply.getTransfer().getId(), reply.getTransfer().getFailure(), reply);
      case MESSAGES -> end(reply.getMessages().getId(), "", reply);
      case SNAPSHOT -> end(reply.getSnapshot().getId(), reply.getSnapshot().getFailure(), reply);
      case SNAPSHOT_DATA ->
          end(reply.getSnapshotData().getId(), reply.getSnapshotData().getFailure(), reply);
      case RECOVERY -> end(reply.getRecovery().getId(), "", reply);
      case QUARANTINE ->
          end(reply.getQuarantine().getId(), reply.getQuarantine().getFailure(), reply);
      case BLOCKS -> end(reply.getBlocks().getId(), reply.getBlocks().getFailure(), reply);
      case COPY -> end(reply.getCopy().getId(), reply.getCopy().getFailure(), reply);
      case CONTENTS -> end(reply.getContents().getId(), reply.getContents().getFailure(), reply);
      case ERASURE -> end(reply.getErasure().getId(), reply.getErasure().getFailure(), reply);
      case USAGE -> end(reply.getUsage().getId(), "", reply);
      case ADMIN -> end(reply.getAdmin().getId(), reply.getAdmin().getFailure(), reply);
      default -> throw new IllegalArgumentException("not a reply: " + reply.getKindCase());
    }
  }

  private void end(long id, String failure, FromNode reply) {
    Request request = pending.get(id);
    if (request != null && failure.isEmpty()) {
      request.reply().complete(reply);
    } else if (request != null) {
      request.fail(failure);
    }
  }

  /** The link to a node has ended: it does not reply any more. */
  public void onClosed(int other) {
    for (Request request : pending.values()) {
      if (request.other() == other) {
        request.fail("the link to node " + other + " has ended");
      }
    }
  }

  /**
   * Asks about all keys at once.
   *
   * @return the replies in the order of the keys, without those that fail or are null
   */
  public static <K, R> CompletableFuture<Map<K, R>> gather(
      Collection<K> keys, Function<K, CompletableFuture<R>> ask) {
    Map<K, R> replies = new LinkedHashMap<>(); // one stage after the other writes
    CompletableFuture<?> all = CompletableFuture.completedFuture(null);
    for (K key : keys) {
      CompletableFuture<R> asked = ask.apply(key).exceptionally(failure -> null);
      all = all.thenCombine(asked, (done, reply) -> replies.computeIfAbsent(key, same -> reply));
    }
    return all.thenApply(done -> replies);
  }
}
