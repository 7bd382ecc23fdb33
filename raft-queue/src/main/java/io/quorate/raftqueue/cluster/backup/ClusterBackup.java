package io.quorate.raftqueue.cluster.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.quorate.link.v1.SnapshotFile;
import io.quorate.link.v1.SnapshotReply;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupManifest;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.RefusedException.Reason;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.api.admin.Backup;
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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * Reads a backup from the replicas of all groups. First it takes all snapshots, that of the catalog
 * last: so each queue in a shard is defined, or was deleted. It takes those again that {@link
 * HandoverWatch} names. Then it reads their files, one chunk at a time, and ends with the manifest.
 */
public final class ClusterBackup implements Backup {

  /** Version of the format. */
  static final int VERSION = 1;

  public static final String MANIFEST = "manifest";

  /** How often snapshots are taken again, and the pause in which a move can end before that. */
  private static final int MAX_REPETITIONS = 30;

  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, Runnable::run);

  private static final Part PROGRESS = new Part("", ByteString.EMPTY, false);

  /** A snapshot on a node, and what is known of its files. */
  private record Source(int node, SnapshotReply snapshot, BackupGroup.Builder group) {}

  private final int self;
  private final Catalog catalog;
  private final Supplier<CompletableFuture<Void>> refreshCatalog;
  private final HandoverWatch handovers;
  private final LeaderDirectory leaders;
  private final NodeLinks links;
  private final BackupSnapshots local;
  private final NodeRpc rpc;
  private final BackupManifest.Builder manifest;
  private final Deque<Integer> groupsToSave = new ArrayDeque<>();
  private final List<Source> sources = new ArrayList<>();

  // The file that is being read.
  private int source;
  private int file;
  private long offset;
  private final CRC32C checksum = new CRC32C();

  private int repetitions;
  private volatile boolean closed;

  public ClusterBackup(
      ClusterConfig config,
      Catalog catalog,
      Supplier<CompletableFuture<Void>> refreshCatalog,
      LeaderDirectory leaders,
      NodeLinks links,
      BackupSnapshots local,
      NodeRpc rpc) {
    this.self = config.nodeId();
    this.catalog = catalog;
    this.refreshCatalog = refreshCatalog;
    this.handovers = new HandoverWatch(catalog);
    Membership membership = catalog.membership();
    this.leaders = leaders;
    this.links = links;
    this.local = local;
    this.rpc = rpc;
    this.groupsToSave.addAll(membership.shards().keySet());
    this.groupsToSave.add(RaftGroup.CATALOG);
    this.manifest =
        BackupManifest.newBuilder()
            .setVersion(VERSION)
            .setId(UUID.randomUUID().toString())
            .setCluster(config.cluster())
            .setTime(Instant.now().toString())
            .setQuorate(Release.THIS.version())
            .addAllNodes(membership.nodes().keySet());
  }

  @Override
  public CompletableFuture<Part> next() {
    if (catalog.membership().version() == 0) {
      return RefusedException.future(
          Reason.UNAVAILABLE, "the cluster is not founded yet: try again");
    }
    Integer group = groupsToSave.poll();
    if (group != null) {
      handovers.beforeSnapshot(group);
      CompletableFuture<Void> saved = save(group, candidates(group));
      return group == RaftGroup.CATALOG
          ? saved.thenCompose(last -> refreshCatalog.get()).thenCompose(now -> repeatDisturbed())
          : saved.thenApply(one -> PROGRESS);
    }
    return source < sources.size()
        ? read(sources.get(source))
        : CompletableFuture.completedFuture(
            new Part(
                MANIFEST,
                ByteString.copyFromUtf8(TextFormat.printer().printToString(manifest)),
                true));
  }

  private synchronized CompletableFuture<Part> repeatDisturbed() {
    List<Integer> disturbed = handovers.disturbed(catalog.membership().shards().keySet());
    if (disturbed.isEmpty()) {
      return CompletableFuture.completedFuture(PROGRESS);
    }
    if (++repetitions > MAX_REPETITIONS) {
      return RefusedException.future(
          Reason.UNAVAILABLE,
          "queues keep moving from or to the shards %s: try again later".formatted(disturbed));
    }
    groupsToSave.addAll(disturbed);
    groupsToSave.add(RaftGroup.CATALOG);
    List<Source> outdated =
        sources.stream().filter(one -> groupsToSave.contains(one.group().getGroup())).toList();
    outdated.forEach(this::release);
    sources.removeAll(outdated);
    manifest.clearNodes().addAllNodes(catalog.membership().nodes().keySet());
    return CompletableFuture.supplyAsync(() -> PROGRESS, AFTER_PAUSE);
  }

  /**
   * The nodes that may have the group: this one first, since its files need no link, then
   * followers.
   */
  private Deque<Integer> candidates(int group) {
    LeaderDirectory.Leader leader = leaders.leader(group);
    Deque<Integer> nodes = new ArrayDeque<>();
    catalog.membership().groups().getOrDefault(group, List.of()).stream()
        .filter(links::isReachable)
        .sorted(
            Comparator.comparing((Integer node) -> node != self)
                .thenComparing(node -> leader != null && leader.node() == node))
        .forEach(nodes::add);
    return nodes;
  }

  private CompletableFuture<Void> save(int group, Deque<Integer> candidates) {
    Integer node = candidates.poll();
    if (node == null) {
      return RefusedException.future(
          Reason.UNAVAILABLE, Members.groupName(group) + ": no replica can be reached");
    }
    return (node == self ? local.create(group, this) : rpc.createSnapshot(node, group))
        .thenAccept(snapshot -> add(group, node, snapshot))
        .exceptionallyCompose(
            failure ->
                candidates.isEmpty()
                    ? CompletableFuture.failedFuture(explain(group, node, failure))
                    : save(group, candidates));
  }

  private synchronized void add(int group, int node, SnapshotReply snapshot) {
    Source added =
        new Source(
            node,
            snapshot,
            BackupGroup.newBuilder()
                .setGroup(group)
                .setTerm(snapshot.getTerm())
                .setIndex(snapshot.getIndex()));
    sources.add(added);
    if (closed) {
      release(added);
    }
  }

  private static RefusedException explain(int group, int node, Throwable failure) {
    return new RefusedException(
        Reason.UNAVAILABLE,
        "no backup of %s from node %d: %s; try again"
            .formatted(
                Members.groupName(group),
                node,
                Objects.requireNonNullElse(
                    RefusedException.cause(failure).getMessage(), "no reply in time")));
  }

  private CompletableFuture<Part> read(Source current) {
    int group = current.group().getGroup();
    long snapshot = current.snapshot().getSnapshot();
    SnapshotFile read = current.snapshot().getFiles(file);
    String name = Members.groupName(group).replace(' ', '-') + "/" + read.getName();
    return (current.node() == self
            ? local.read(snapshot, file, offset)
            : rpc.readSnapshot(current.node(), snapshot, file, offset))
        .thenApply(
            data -> {
              checksum.update(data.asReadOnlyByteBuffer());
              offset += data.size();
              if (offset == read.getSize()) {
                endFile(current, name, read.getSize());
              }
              return new Part(name, data, false);
            })
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(explain(group, current.node(), failure)));
  }

  private void endFile(Source current, String name, long size) {
    current
        .group()
        .addFiles(
            BackupFile.newBuilder()
                .setName(name)
                .setSize(size)
                .setChecksum((int) checksum.getValue()));
    checksum.reset();
    offset = 0;
    file++;
    if (file == current.snapshot().getFilesCount()) {
      manifest.addGroups(current.group());
      release(current);
      file = 0;
      source++;
    }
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
    sources.forEach(this::release);
  }
}
