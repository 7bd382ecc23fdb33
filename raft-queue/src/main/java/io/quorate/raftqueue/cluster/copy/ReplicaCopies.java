package io.quorate.raftqueue.cluster.copy;

import io.quorate.link.v1.ContentsQuery;
import io.quorate.link.v1.ContentsReply;
import io.quorate.link.v1.CopyRead;
import io.quorate.link.v1.CopyReply;
import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.SnapshotData;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.stream.ShardStreams;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.link.InboundLink;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.raft.StoredSnapshot;
import io.quorate.raftqueue.shard.ReplicaStreams;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.shard.ShardSnapshot;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The copies that this node sends and receives, and the upkeep of its replicas' disk space.
 * Thread-safe.
 */
public final class ReplicaCopies implements AutoCloseable {
  /**
   * The parts of the node that a copy needs.
   *
   * @param onFailed learns that a file cannot be forced: the node must stop
   */
  public record Parts(
      Map<Integer, RaftGroup> groups,
      Members members,
      LeaderDirectory leaders,
      NodeRpc rpc,
      StreamReplicas streams,
      DiskAlarm disk,
      Consumer<Throwable> onFailed) {
    /** Estimates what a replica needs on disk, without its log. On its event loop. */
    long storedBytes(int shard, ReplicaStreams.Applied now) {
      MessageStore store = now.state().store();
      return store.pages().usedBytes() + store.snapshotBytes() + streams.storedBytes(shard);
    }
  }

  private record Receiver(int shard, int node) {}

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCopies.class);

  /** The time between two calls of {@link #tick}. */
  public static final long TICK_MS = 2_000;

  /** With more room than this, only each fifth tick looks for space to free. */
  private static final long AMPLE_BYTES = 1L << 30;

  private static final int TICKS_WITH_AMPLE_ROOM = 5;
  private static final long CLOSE_TIMEOUT_MS = 5_000;

  private final Parts parts;
  private final DiskReclaim reclaim;
  private final Map<Integer, ReplicaCopier> copiers = new ConcurrentHashMap<>();
  private final Map<Receiver, CopySource> sources = new ConcurrentHashMap<>();

  /** Each shard has one copy that is wanted, and the node has one upkeep. */
  private final ExecutorService workers = DaemonThreads.asNeeded("quorate-disk-upkeep");

  private final ExecutorService readers = DaemonThreads.onDemand("quorate-copy-reads", 2);
  private final AtomicBoolean isTending = new AtomicBoolean();
  private final AtomicLong ticks = new AtomicLong();

  public ReplicaCopies(Parts parts) {
    this.parts = parts;
    this.reclaim = new DiskReclaim(parts.disk());
  }

  public void add(ShardReplica replica) {
    copiers.put(replica.shard(), new ReplicaCopier(parts, replica, reclaim, workers));
  }

  public void remove(int shard) {
    ReplicaCopier removed = copiers.remove(shard);
    if (removed != null) {
      removed.cancel();
    }
  }

  List<ShardReplica> replicas() {
    return copiers.values().stream().map(ReplicaCopier::replica).toList();
  }

  /** Frees disk space in the background. */
  public void tick() {
    boolean isDue =
        ticks.incrementAndGet() % TICKS_WITH_AMPLE_ROOM == 0
            || parts.disk().bytesUntilAlarm() < AMPLE_BYTES
            || replicas().stream().anyMatch(replica -> replica.erasureDebt().isOwed());
    if (isDue && isTending.compareAndSet(false, true)) {
      workers.execute(this::tend);
    }
  }

  private void tend() {
    try {
      boolean hasMore = true;
      while (hasMore) {
        hasMore = false;
        for (ReplicaCopier copier : copiers.values()) {
          hasMore |=
              !workers.isShutdown() && copier.tend() && reclaim.runRound(copier.replica(), false);
        }
      }
    } catch (RuntimeException e) {
      LOG.warn("cannot free disk space, trying again", e);
    } finally {
      isTending.set(false);
    }
  }

  // ---- as a follower

  /**
   * Whether a shard's replica has a copy to finish, and the disk has room for the rest of all
   * copies.
   */
  public boolean isAboutToFit(int shard) {
    ReplicaCopier copier = copiers.get(shard);
    return copier != null
        && copier.remainingBytes() != null
        && remainingBytes() < parts.disk().roomForCopies();
  }

  /** What all copies to this node have yet to fetch. */
  public long remainingBytes() {
    return copiers.values().stream()
        .mapToLong(copier -> Objects.requireNonNullElse(copier.remainingBytes(), 0L))
        .sum();
  }

  /** A snapshot is installed. Returns those of its page files that the replica had before. */
  public Set<String> onInstalled(int shard) {
    ReplicaCopier copier = copiers.get(shard);
    return copier == null ? Set.of() : copier.onInstalled();
  }

  public void onRequest(InboundLink link, CopyRequest request) {
    CompletableFuture<CopyReply.Builder> progress =
        request.hasSnapshot()
            ? copier(request.getShard()).thenCompose(own -> own.onRequest(link.node(), request))
            : parts.streams().copy(request);
    progress
        .exceptionally(failure -> CopyReply.newBuilder().setFailure(StreamReplicas.reason(failure)))
        .thenAccept(
            reply ->
                link.send(FromNode.newBuilder().setCopy(reply.setId(request.getId())).build()));
  }

  private CompletableFuture<ReplicaCopier> copier(int shard) {
    ReplicaCopier copier = copiers.get(shard);
    return copier == null
        ? CompletableFuture.failedFuture(new IOException("it has no replica of shard " + shard))
        : CompletableFuture.completedFuture(copier);
  }

  // ---- as a leader

  /** See {@link io.quorate.raftqueue.shard.ReplicaServices#beginCopy}. */
  public @Nullable SnapshotPrelude begin(int shard, int follower, StoredSnapshot snapshot)
      throws IOException {
    try (InputStream in = Files.newInputStream(snapshot.file())) {
      if (ShardSnapshot.level(in) < Release.LEVEL_4) {
        return null;
      }
    }
    CopySource source = new CopySource(parts.rpc(), shard, follower, snapshot);
    sources.put(new Receiver(shard, follower), source);
    return source;
  }

  public void onRequest(InboundLink link, CopyRead read) {
    readers.execute(
        () -> {
          SnapshotData.Builder reply = SnapshotData.newBuilder().setId(read.getId());
          CopySource source = sources.get(new Receiver(read.getShard(), link.node()));
          try {
            if (source == null || source.id() != read.getCopy()) {
              throw new IOException("the leader has no such copy");
            }
            reply.setData(source.read(read.getRangesList()));
          } catch (IOException | RuntimeException e) {
            reply.setFailure(StreamReplicas.reason(e));
          }
          link.send(FromNode.newBuilder().setSnapshotData(reply).build());
        });
  }

  public void onRequest(InboundLink link, ContentsQuery query) {
    copier(query.getShard())
        .thenCompose(own -> own.replica().ask(now -> contents(query.getShard(), now)))
        .exceptionally(
            failure -> ContentsReply.newBuilder().setFailure(StreamReplicas.reason(failure)))
        .thenAccept(
            reply ->
                link.send(FromNode.newBuilder().setContents(reply.setId(query.getId())).build()));
  }

  private ContentsReply.Builder contents(int shard, ReplicaStreams.Applied now) {
    ContentsReply.Builder reply =
        ContentsReply.newBuilder()
            .setSegments(ShardStreams.list(now))
            .setBytes(parts.storedBytes(shard, now));
    now.state()
        .store()
        .kept()
        .ranges()
        .forEach(
            (queueId, bounds) ->
                reply.putQueues(
                    queueId, ContentsReply.Ranges.newBuilder().addAllBounds(bounds).build()));
    return reply;
  }

  /** Before the replicas stop, since its threads wait for them. */
  @Override
  public void close() {
    copiers.values().forEach(ReplicaCopier::cancel);
    readers.shutdown();
    workers.shutdown();
    if (DaemonThreads.isRunningAfter(workers, CLOSE_TIMEOUT_MS)) {
      LOG.warn("page files are still being copied after {} ms", CLOSE_TIMEOUT_MS);
    }
  }
}
