package io.quorate.raftqueue.cluster.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.link.v1.SnapshotReply;
import io.quorate.link.v1.SnapshotRequest;
import io.quorate.link.v1.SnapshotRequest.Step;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupHoldings;
import io.quorate.log.v1.BackupManifest;
import io.quorate.log.v1.HeldGroup;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.catalog.CatalogSnapshot;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.cluster.backup.repository.ManifestFile;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.raft.RaftGroup;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a backup from the replicas of all groups. First it takes all snapshots, at a {@link
 * ConsistentCut}. Then a {@link BackupSender} passes on their files.
 */
public final class ClusterBackup implements Backup {

  private static final int MAX_CUTS = 5;

  /** The first cut may pause a shard for this time, and each further one for this much longer. */
  private static final long PAUSE_STEP_MS = 1_000;

  /** Clients catch up meanwhile, and a shard elects its next leader. */
  private static final Executor AFTER_FAILED_CUT =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

  private static final long LEADER_TIMEOUT_MS = 10_000;

  private static final Part PROGRESS = new Part("", ByteString.EMPTY, false);

  /** A snapshot on a node, and what is known of its files. */
  private record Source(int node, SnapshotReply snapshot, BackupGroup.Builder group) {
    static Source of(int group, int node, SnapshotReply snapshot) {
      return new Source(
          node,
          snapshot,
          BackupGroup.newBuilder()
              .setGroup(group)
              .setTerm(snapshot.getTerm())
              .setIndex(snapshot.getIndex()));
    }

    SnapshotRequest.Builder request(Step step) {
      return SnapshotRequest.newBuilder()
          .setGroup(group.getGroup())
          .setSnapshot(snapshot.getSnapshot())
          .setStep(step);
    }
  }

  private final int self;
  private final LocalCatalog catalog;
  private final Supplier<CompletableFuture<Void>> refreshCatalog;
  private final LeaderDirectory leaders;
  private final NodeLinks links;
  private final BackupSnapshots local;
  private final NodeRpc rpc;
  private final BackupManifest.Builder manifest;
  private final List<Source> sources = new ArrayList<>();

  private final BackupHoldings holdings;

  /** Null until a cut has succeeded. */
  private volatile @Nullable BackupSender sender;

  private int repetitions;
  private volatile boolean closed;

  public ClusterBackup(
      ClusterConfig config,
      LocalCatalog catalog,
      Supplier<CompletableFuture<Void>> refreshCatalog,
      LeaderDirectory leaders,
      NodeLinks links,
      BackupSnapshots local,
      NodeRpc rpc,
      ByteString holdings) {
    this.self = config.nodeId();
    this.catalog = catalog;
    this.refreshCatalog = refreshCatalog;
    Membership membership = catalog.membership();
    this.leaders = leaders;
    this.links = links;
    this.local = local;
    this.rpc = rpc;
    this.holdings = parse(holdings);
    this.manifest =
        BackupManifest.newBuilder()
            .setVersion(ManifestFile.WHOLE_FILES)
            .setId(UUID.randomUUID().toString())
            .setCluster(config.cluster())
            .setTime(Instant.now().toString())
            .setQuorate(Release.THIS.version())
            .addAllNodes(membership.nodes().keySet());
  }

  /** Holdings only save work, so a caller whose holdings cannot be read gets everything. */
  private static BackupHoldings parse(ByteString holdings) {
    try {
      return BackupHoldings.parseFrom(holdings);
    } catch (InvalidProtocolBufferException e) {
      return BackupHoldings.getDefaultInstance();
    }
  }

  private HeldGroup held(int group) {
    return holdings.getGroupsOrDefault(
        BackupSender.folderOf(group), HeldGroup.getDefaultInstance());
  }

  @Override
  public CompletableFuture<Part> next() {
    if (catalog.membership().version() == 0) {
      return RefusedException.future(
          Reason.UNAVAILABLE, "the cluster is not founded yet: try again");
    }
    if (catalog.membership().isLevelTooLow()) {
      return CompletableFuture.failedFuture(RefusedException.levelTooLow());
    }
    BackupSender files = sender;
    return files == null ? prepareShards().thenCompose(prepared -> tryCut()) : files.next();
  }

  // ---- all groups at one moment

  /** It also wakes all groups and waits for their leaders, which would prolong the pause. */
  private CompletableFuture<Void> prepareShards() {
    return CompletableFuture.allOf(
            catalog.membership().shards().keySet().stream()
                .map(shard -> prepare(shard, candidates(shard)))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(prepared -> refreshCatalog.get());
  }

  private synchronized CompletableFuture<Part> tryCut() {
    if (closed) {
      return RefusedException.future(Reason.UNAVAILABLE, "the backup was cancelled");
    }
    repetitions++;
    sources.sort(Comparator.comparingInt(one -> one.group().getGroup()));
    List<Source> prepared = List.copyOf(sources);
    return ConsistentCut.take(
            prepared.stream().map(PausingLeader::new).toList(), () -> captureCatalog(prepared))
        .handle(
            (captured, failure) ->
                failure == null ? describe(prepared, captured) : repeatCut(failure))
        .thenCompose(part -> part);
  }

  private CompletableFuture<CatalogSnapshot> captureCatalog(List<Source> prepared) {
    Set<Integer> shards =
        prepared.stream().map(one -> one.group().getGroup()).collect(Collectors.toSet());
    return refreshCatalog
        .get()
        .thenApplyAsync(
            current -> {
              CatalogSnapshot captured = catalog.capture();
              if (!shards.containsAll(captured.membership().shards().keySet())) {
                throw new RefusedException(
                    Reason.UNAVAILABLE, "the cluster is founding shards: try again");
              }
              return captured;
            });
  }

  private synchronized CompletableFuture<Part> repeatCut(Throwable failure) {
    sources.forEach(this::release);
    sources.clear();
    return repetitions < MAX_CUTS
        ? CompletableFuture.supplyAsync(() -> PROGRESS, AFTER_FAILED_CUT)
        : CompletableFuture.failedFuture(failure);
  }

  /** Waits until the snapshots of a cut are written. */
  private CompletableFuture<Part> describe(List<Source> prepared, CatalogSnapshot captured) {
    manifest.setClusterId(captured.membership().clusterId());
    manifest.clearNodes().addAllNodes(captured.membership().nodes().keySet());
    return CompletableFuture.allOf(
            prepared.stream().map(this::describe).toArray(CompletableFuture<?>[]::new))
        .thenCompose(shards -> explained(RaftGroup.CATALOG, self, local.save(captured, this)))
        .thenAccept(snapshot -> add(RaftGroup.CATALOG, self, snapshot))
        .thenApply(all -> beginFiles());
  }

  private CompletableFuture<Void> describe(Source prepared) {
    return explained(
            prepared.group().getGroup(),
            prepared.node(),
            ask(
                prepared.node(),
                prepared.request(Step.DESCRIBE).setHeld(held(prepared.group().getGroup()))))
        .thenAccept(snapshot -> replace(prepared, snapshot));
  }

  private synchronized void replace(Source prepared, SnapshotReply written) {
    sources.set(
        sources.indexOf(prepared),
        Source.of(prepared.group().getGroup(), prepared.node(), written));
  }

  /** The node that leads the shard of a prepared snapshot when the cut begins. */
  private final class PausingLeader implements ConsistentCut.Leader {
    private final Source prepared;
    private final int node;

    PausingLeader(Source prepared) {
      this.prepared = prepared;
      LeaderDirectory.Leader leader = leaders.leader(prepared.group().getGroup());
      this.node = leader == null ? prepared.node() : leader.node(); // a follower refuses
    }

    @Override
    public CompletableFuture<?> pause() {
      return send(prepared.request(Step.PAUSE).setPauseMs(repetitions * PAUSE_STEP_MS));
    }

    @Override
    public CompletableFuture<?> resume() {
      return send(prepared.request(Step.RESUME));
    }

    private CompletableFuture<?> send(SnapshotRequest.Builder request) {
      return explained(
          request.getGroup(),
          node,
          ask(node, request).orTimeout(LEADER_TIMEOUT_MS, TimeUnit.MILLISECONDS));
    }
  }

  // ---- snapshots and their files

  /**
   * The nodes that may have the group: first the one whose page files the caller holds, then this
   * one, since its files need no link, then followers.
   */
  private Deque<Integer> candidates(int group) {
    LeaderDirectory.Leader leader = leaders.leader(group);
    Deque<Integer> nodes = new ArrayDeque<>();
    catalog.membership().groups().getOrDefault(group, List.of()).stream()
        .filter(links::isReachable)
        .sorted(
            Comparator.comparing((Integer node) -> node != held(group).getNode())
                .thenComparing(node -> node != self)
                .thenComparing(node -> leader != null && leader.node() == node))
        .forEach(nodes::add);
    return nodes;
  }

  private CompletableFuture<Void> prepare(int group, Deque<Integer> candidates) {
    Integer node = candidates.poll();
    if (node == null) {
      return RefusedException.future(
          Reason.UNAVAILABLE, Members.groupName(group) + ": no replica can be reached");
    }
    return ask(node, SnapshotRequest.newBuilder().setGroup(group).setStep(Step.PREPARE))
        .thenAccept(snapshot -> add(group, node, snapshot))
        .exceptionallyCompose(
            failure ->
                candidates.isEmpty()
                    ? CompletableFuture.failedFuture(explain(group, node, failure))
                    : prepare(group, candidates));
  }

  private synchronized void add(int group, int node, SnapshotReply snapshot) {
    Source added = Source.of(group, node, snapshot);
    sources.add(added);
    if (closed) {
      release(added);
    }
  }

  private CompletableFuture<SnapshotReply> ask(int node, SnapshotRequest.Builder request) {
    return node == self
        ? local.handle(request.build(), this)
        : rpc.requestSnapshot(node, request.build());
  }

  private static <T> CompletableFuture<T> explained(
      int group, int node, CompletableFuture<T> reply) {
    return reply.exceptionallyCompose(
        failure -> CompletableFuture.failedFuture(explain(group, node, failure)));
  }

  static RefusedException explain(int group, int node, Throwable failure) {
    return new RefusedException(
        Reason.UNAVAILABLE,
        "no backup of %s from node %d: %s; try again"
            .formatted(
                Members.groupName(group),
                node,
                Objects.requireNonNullElse(
                    RefusedException.cause(failure).getMessage(), "no reply in time")));
  }

  /** Goes on with the files, once all snapshots are written. */
  private synchronized Part beginFiles() {
    List<BackupSender.Group> groups = new ArrayList<>();
    for (Source one : sources) {
      SnapshotSource files = new SnapshotSource(one.node(), one.snapshot(), self, local, rpc);
      groups.add(new BackupSender.Group(one.group().build(), files, () -> release(one)));
    }
    BackupSender begun = new BackupSender(manifest.build(), groups);
    sender = begun;
    if (closed) {
      begun.close();
    }
    return PROGRESS;
  }

  private void release(Source released) {
    long snapshot = released.snapshot().getSnapshot();
    if (released.node() == self) {
      local.release(snapshot);
    } else {
      rpc.releaseSnapshot(released.node(), snapshot);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    BackupSender files = sender;
    if (files != null) {
      files.close();
    }
    sources.forEach(this::release);
  }
}
