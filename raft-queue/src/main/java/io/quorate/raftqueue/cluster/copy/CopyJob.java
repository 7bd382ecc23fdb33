package io.quorate.raftqueue.cluster.copy;

import io.quorate.link.v1.CopyReply;
import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.SegmentList;
import io.quorate.link.v1.SnapshotToCopy;
import io.quorate.raftqueue.cluster.stream.PacedCopy;
import io.quorate.raftqueue.fetch.Digest;
import io.quorate.raftqueue.fetch.Fetch;
import io.quorate.raftqueue.fetch.FileTarget;
import io.quorate.raftqueue.fetch.Range;
import io.quorate.raftqueue.queue.storage.disk.SnapshotComposer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One attempt of a follower to copy a snapshot: its reads from the leader, and its progress. One
 * thread works on it, and any thread reports to the leader.
 */
final class CopyJob extends PacedCopy implements SnapshotComposer.Source, Fetch.Owner {
  final int leader;
  final CopyRequest request;

  private final ReplicaCopies.Parts node;
  private final Fetch fetch = new Fetch(this);
  private final List<LeaderFiles> sources;
  private volatile CopyReply segments = CopyReply.getDefaultInstance();

  CopyJob(ReplicaCopies.Parts node, int leader, CopyRequest request) {
    this.node = node;
    this.leader = leader;
    this.request = request;
    this.sources = List.of(new LeaderFiles(node.rpc(), leader, request));
    fetch.expect(request.getSnapshot().getBytes());
  }

  @Override
  protected CopyReply.Builder progress() {
    return CopyReply.newBuilder()
        .setCopiedBytes(copiedBytes())
        .setTotalBytes(copiedBytes() + remainingBytes());
  }

  long copiedBytes() {
    return fetch.copiedBytes() + segments.getCopiedBytes();
  }

  long remainingBytes() {
    return fetch.totalBytes() + segments.getTotalBytes() - copiedBytes();
  }

  void expect(long bytes) {
    fetch.expect(bytes);
  }

  boolean isWanted() {
    return !done.isCompletedExceptionally() && !isAbandoned();
  }

  void cancel() {
    done.completeExceptionally(new IOException("the node has ended the copy"));
  }

  /** Waits for a step, unless the job ends first. */
  <T> T await(CompletableFuture<T> step) throws IOException {
    while (isWanted()) {
      if (step.handle((result, failure) -> true)
          .completeOnTimeout(false, REPLY_MS, TimeUnit.MILLISECONDS)
          .join()) {
        return step.join();
      }
    }
    throw new IOException("the leader has given up the copy");
  }

  void copySegments(SegmentList list) throws IOException {
    CopyRequest.Builder next = request.toBuilder().setList(list);
    try {
      while (list.getStreamsCount() > 0 && !segments.getIsDone()) {
        requireRoom();
        segments = await(node.streams().copy(next.setIsUrgent(isUrgent()).build())).build();
        next.clearList();
      }
    } finally {
      node.streams().endCopy(request.getShard());
    }
  }

  void fetchSnapshot(Path file) throws IOException {
    SnapshotToCopy wanted = request.getSnapshot();
    Range all = new Range(LeaderFiles.SNAPSHOT, 0, wanted.getBytes());
    try (FileTarget target = new FileTarget(file)) {
      fetch.copy(sources, List.of(all), Digest.md5(wanted.getMd5()), target);
    }
  }

  @Override
  public void fetch(List<Range> ranges, Path file) throws IOException {
    try (FileTarget target = new FileTarget(file)) {
      fetch.copy(sources, ranges, target);
    }
  }

  @Override
  public void requireWanted() throws IOException {
    if (!isWanted()) {
      throw new IOException("the leader has given up the copy");
    }
    requireRoom();
  }

  @Override
  public long bytesPerSecond() {
    return isUrgent() ? Fetch.UNLIMITED : node.streams().copyRate();
  }

  private void requireRoom() throws IOException {
    if (node.disk().measureRoomForCopies() <= 0) {
      throw new IOException("its disk has no room for what it lacks");
    }
  }
}
