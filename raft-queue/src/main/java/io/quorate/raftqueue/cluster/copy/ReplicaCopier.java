package io.quorate.raftqueue.cluster.copy;

import io.quorate.link.v1.ContentsReply;
import io.quorate.link.v1.CopyReply;
import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.SnapshotToCopy;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.stream.CopyJob;
import io.quorate.raftqueue.cluster.stream.ShardStreams;
import io.quorate.raftqueue.fetch.Digest;
import io.quorate.raftqueue.fetch.Fetch;
import io.quorate.raftqueue.fetch.FileTarget;
import io.quorate.raftqueue.fetch.Range;
import io.quorate.raftqueue.queue.storage.KeptMessages;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.disk.FetchedPages;
import io.quorate.raftqueue.queue.storage.disk.SnapshotComposer;
import io.quorate.raftqueue.raft.CopySpace;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.ReplicaStreams;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.shard.ShardSnapshot;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a replica whose log is too old up to a leader's snapshot. It first frees what the leader
 * no longer has, and then fetches the messages and segments that it lacks.
 *
 * <p>Invariant: until the snapshot is installed, the replica keeps its log, and each message that
 * no committed entry has removed. Thread-safe; one task at a time works on the files.
 */
final class ReplicaCopier {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCopier.class);
  private static final long LOOP_TIMEOUT_S = 30;
  private static final long MIN_GAIN_BYTES = 1 << 20;

  /** For the index of the fetched files until the directory is read. */
  private static final long UNREAD = Long.MIN_VALUE;

  private static final long NOTHING = -1;

  private final ReplicaCopies.Parts node;
  private final ShardReplica replica;
  private final DiskReclaim reclaim;
  private final Executor workers;
  private final Lock working = new ReentrantLock();
  private volatile @Nullable CopyJob job;

  /** What the leader's replica took when the last job began. Guarded by the lock. */
  private long leaderBytes;

  /** See {@link #remainingBytes}; for the time without a job. */
  private volatile @Nullable Long estimate;

  private volatile Set<String> ownFiles = Set.of();

  /** The files of a copy are needed until the replica has this entry. Guarded by the lock. */
  private long copiedIndex = UNREAD;

  ReplicaCopier(
      ReplicaCopies.Parts node, ShardReplica replica, DiskReclaim reclaim, Executor workers) {
    this.node = node;
    this.replica = replica;
    this.reclaim = reclaim;
    this.workers = workers;
  }

  ShardReplica replica() {
    return replica;
  }

  /** Returns the copy that a leader is waiting for. */
  private @Nullable CopyJob wantedJob() {
    CopyJob current = job;
    return current != null && current.isWanted() ? current : null;
  }

  /** Returns what the replica has to fetch before it can free more, or null if no copy would. */
  @Nullable Long remainingBytes() {
    CopyJob current = wantedJob();
    return current == null ? estimate : Long.valueOf(current.remainingBytes());
  }

  /**
   * A snapshot is installed, so its copy no longer keeps the replica in its group on a low disk.
   *
   * @return its page files that did not come from the leader
   */
  synchronized Set<String> onInstalled() {
    CopyJob last = job;
    if (last != null && last.done.isDone()) {
      job = null;
    }
    estimate = null;
    Set<String> files = ownFiles;
    ownFiles = Set.of();
    return files;
  }

  synchronized CompletableFuture<CopyReply.Builder> onRequest(int leader, CopyRequest request) {
    CopyJob current = job;
    if (current == null || current.id() != request.getCopy()) {
      cancel();
      CopyJob begun =
          new CopyJob(
              request.getCopy(),
              node.streams()::copyRate,
              () -> node.disk().measureRoomForCopies() > 0);
      begun.fetch().expect(request.getSnapshot().getBytes());
      workers.execute(() -> run(begun, new LeaderFiles(node.rpc(), leader, request)));
      current = begun;
      job = begun;
    }
    return current.report(request.getIsUrgent());
  }

  void cancel() {
    CopyJob current = job;
    if (current != null) {
      current.cancel();
    }
  }

  private void run(CopyJob begun, LeaderFiles leader) {
    working.lock();
    try {
      RaftGroup group = node.groups().get(replica.shard());
      CopySpace space = group == null ? null : group.copySpace();
      if (group == null || space == null || group.standing() == RaftGroup.Standing.SITS_OUT) {
        throw new IOException("its replica has not started, or sits out");
      }
      copy(begun, leader, space);
      begun.done.complete(null);
    } catch (IOException | RuntimeException e) {
      if (RefusedException.cause(e) instanceof Pages.NotForcedException notForced) {
        node.onFailed().accept(notForced);
      }
      begun.done.completeExceptionally(e);
    } finally {
      working.unlock();
    }
  }

  private void copy(CopyJob current, LeaderFiles leader, CopySpace space) throws IOException {
    SnapshotToCopy wanted = leader.request().getSnapshot();
    ContentsReply contents = current.await(node.rpc().contents(leader.node(), replica.shard()));
    if (contents.getSegments().getIndex() < wanted.getIndex()) {
      throw new IOException("the leader has not read its snapshot yet");
    }
    copiedIndex = Math.max(copiedIndex, wanted.getIndex());
    Path directory = space.clearTemporary();
    leaderBytes = contents.getBytes();
    // With plenty of room, a majority that needs this replica should not wait for small gains.
    boolean needsRoom = node.disk().bytesUntilAlarm() < leaderBytes * node.groups().size();
    shed(contents, space, needsRoom);
    boolean hasMore = true;
    while (hasMore && current.isWanted()) {
      hasMore = reclaim.runRound(replica, needsRoom) && needsRoom;
    }
    Path original = Files.createDirectory(directory).resolve("leader");
    Fetch fetch = current.fetch();
    try (FileTarget target = new FileTarget(original)) {
      Range all = new Range(LeaderFiles.SNAPSHOT, 0, wanted.getBytes());
      fetch.copy(List.of(leader), List.of(all), Digest.md5(wanted.getMd5()), target);
    }
    SnapshotComposer composer =
        new SnapshotComposer(
            original, wanted.getIndex(), kept(contents), new FetchedPages(space.lasting()));
    addOwn(composer, directory);
    long lackingBytes = composer.plan();
    fetch.expect(lackingBytes);
    LOG.info(
        "shard {}: fetches {} bytes of messages from node {}",
        replica.shard(),
        lackingBytes,
        leader.node());
    node.streams().copySegments(replica.shard(), current, contents.getSegments());
    composer.fetch(
        (ranges, page) -> {
          try (FileTarget target = new FileTarget(page)) {
            fetch.copy(List.of(leader), ranges, target);
          }
        });
    Path file = directory.resolve("snapshot");
    Path attachments = directory.resolve("files");
    ownFiles = composer.write(file, attachments);
    Files.delete(original);
    DurableFiles.delete(directory.resolve("own-files"));
    space.offer(file, attachments, wanted.getTerm(), wanted.getIndex());
    LOG.info(
        "shard {}: has fetched {} bytes from node {} for the snapshot of entry {}",
        replica.shard(),
        fetch.copiedBytes(),
        leader.node(),
        wanted.getIndex());
  }

  private void addOwn(SnapshotComposer composer, Path directory) throws IOException {
    Path chunks = directory.resolve("own-chunks");
    Path files = directory.resolve("own-files");
    ShardSnapshot own =
        ask(now -> ShardSnapshot.capture(now.state(), now.index()), ShardSnapshot::close);
    if (own == null) {
      return;
    }
    try (own;
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(chunks))) {
      own.writeChunks(out);
      own.attach(files.toString());
    }
    composer.addOwn(chunks, files);
    Files.delete(chunks);
  }

  /**
   * Returns null if the state has met a defect, or may be taken back. The snapshot replaces it all
   * the same.
   *
   * @param ifLate gets a result that comes too late
   */
  private <T> @Nullable T ask(Function<ReplicaStreams.Applied, T> question, Consumer<T> ifLate)
      throws IOException {
    CompletableFuture<Optional<T>> answer =
        replica.ask(
            now ->
                Optional.of(now)
                    .filter(its -> !its.state().quarantines().anyProvisional())
                    .map(question));
    try {
      return answer.get(LOOP_TIMEOUT_S, TimeUnit.SECONDS).orElse(null);
    } catch (ExecutionException e) {
      LOG.debug(
          "shard {}: a copy cannot use the present state: {}", replica.shard(), e.getMessage());
      return null;
    } catch (TimeoutException | InterruptedException e) {
      answer.thenAccept(late -> late.ifPresent(ifLate));
      throw new IOException("the replica has stopped or stalls", e);
    }
  }

  private static KeptMessages kept(ContentsReply contents) {
    Map<Long, List<Long>> ranges = new HashMap<>();
    contents.getQueuesMap().forEach((queueId, its) -> ranges.put(queueId, its.getBoundsList()));
    return new KeptMessages(ranges);
  }

  /**
   * Gives up the messages and segments that committed entries have removed.
   *
   * @return what the state still takes; null if it has met a defect
   */
  private @Nullable Long shed(ContentsReply contents, CopySpace space, boolean needsRoom)
      throws IOException {
    KeptMessages kept = kept(contents);
    ShardStreams streams = node.streams().shard(replica.shard());
    new FetchedPages(space.lasting()).keepOnly(kept, needsRoom);
    return ask(
        now -> {
          boolean isBehind = now.index() < contents.getSegments().getIndex();
          if (isBehind && streams != null) {
            now.state().store().shed(kept);
            streams.keepOnly(now, contents.getSegments());
          }
          return node.storedBytes(replica.shard(), now);
        },
        late -> {});
  }

  /**
   * Deletes the files of a copy that is over, and lets a replica that is behind on a low disk give
   * up what its leader has removed. Blocks.
   *
   * @return false during a copy, which keeps the files that a compaction would free
   */
  boolean tend() {
    RaftGroup group = node.groups().get(replica.shard());
    CopySpace space = group == null ? null : group.copySpace();
    if (group == null || space == null) {
      return true;
    }
    if (group.standing() == RaftGroup.Standing.SITS_OUT) {
      cancel();
    }
    if (!working.tryLock()) {
      return false;
    }
    try {
      return tend(group, space);
    } catch (IOException | CompletionException e) {
      LOG.debug("shard {}: frees nothing of a copy now: {}", replica.shard(), e.toString());
      return true;
    } finally {
      working.unlock();
    }
  }

  private boolean tend(RaftGroup group, CopySpace space) throws IOException {
    FetchedPages fetched = new FetchedPages(space.lasting());
    copiedIndex = copiedIndex == UNREAD ? fetched.index() : copiedIndex;
    if (copiedIndex != NOTHING) {
      boolean isOver = group.status().appliedIndex() >= copiedIndex;
      if (!isOver && wantedJob() != null) {
        return false;
      }
      space.clearTemporary();
      if (isOver) {
        fetched.deleteAll();
        copiedIndex = NOTHING;
      }
    }
    LeaderDirectory.Leader leader = node.leaders().leader(replica.shard());
    if (leader != null
        && node.disk().isOn()
        && group.standing() != RaftGroup.Standing.CAUGHT_UP
        && node.members().current().level() >= Release.LEVEL_4) {
      ContentsReply contents = node.rpc().contents(leader.node(), replica.shard()).join();
      Long ownBytes = shed(contents, space, true);
      estimate = ownBytes == null ? null : estimate(contents.getBytes(), ownBytes, fetched.bytes());
    } else {
      estimate = null;
    }
    return true;
  }

  /**
   * A copy frees room if it was interrupted, since its end drops the old log. So it does if the
   * leader has removed much from within chunks, which cannot be shed.
   */
  private @Nullable Long estimate(long leaderBytesNow, long ownBytes, long fetchedBytes) {
    if (fetchedBytes == 0 && ownBytes - leaderBytesNow < Math.max(MIN_GAIN_BYTES, ownBytes / 8)) {
      return null;
    }
    CopyJob last = job;
    long lacking = leaderBytesNow - ownBytes - fetchedBytes;
    if (last != null && copiedIndex != NOTHING) {
      lacking = Math.max(lacking, last.remainingBytes() + leaderBytesNow - leaderBytes);
    }
    return Math.max(0, lacking);
  }
}
