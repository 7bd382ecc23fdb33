package io.quorate.raftqueue.cluster.copy;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.CopyRead;
import io.quorate.link.v1.CopyReply;
import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.SegmentList;
import io.quorate.raftqueue.cluster.stream.PacedCopy;
import io.quorate.raftqueue.queue.storage.disk.SnapshotComposer;
import io.quorate.raftqueue.queue.storage.disk.SnapshotComposer.Range;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One attempt of a follower to copy a snapshot: its reads from the leader, and its progress. One
 * thread works on it, and any thread reports to the leader.
 */
final class CopyJob extends PacedCopy implements SnapshotComposer.Source {
  private static final int READS_IN_FLIGHT = 4;

  final int leader;
  final CopyRequest request;

  private final ReplicaCopies.Parts node;
  private final AtomicLong copiedBytes = new AtomicLong();
  private final AtomicLong totalBytes = new AtomicLong();
  private volatile CopyReply segments = CopyReply.getDefaultInstance();

  CopyJob(ReplicaCopies.Parts node, int leader, CopyRequest request) {
    this.node = node;
    this.leader = leader;
    this.request = request;
    totalBytes.set(request.getSnapshot().getBytes());
  }

  @Override
  protected CopyReply.Builder progress() {
    return CopyReply.newBuilder()
        .setCopiedBytes(copiedBytes())
        .setTotalBytes(copiedBytes() + remainingBytes());
  }

  long copiedBytes() {
    return copiedBytes.get() + segments.getCopiedBytes();
  }

  long remainingBytes() {
    return totalBytes.get() + segments.getTotalBytes() - copiedBytes();
  }

  void expect(long bytes) {
    totalBytes.addAndGet(bytes);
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

  @Override
  public void fetch(List<Range> ranges, Path target) throws IOException {
    Iterator<CopyRead.Builder> reads = split(ranges).iterator();
    Deque<CompletableFuture<ByteString>> inFlight = new ArrayDeque<>();
    try (FileChannel file =
        FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      long forced = 0;
      while (reads.hasNext() || !inFlight.isEmpty()) {
        requireRoom();
        while (reads.hasNext() && inFlight.size() < READS_IN_FLIGHT) {
          inFlight.add(node.rpc().readCopy(leader, reads.next()));
        }
        ByteBuffer data = await(inFlight.remove()).asReadOnlyByteBuffer();
        pace(data.remaining(), node.streams().copyRate());
        while (data.hasRemaining()) {
          copiedBytes.addAndGet(file.write(data));
        }
        if (file.position() - forced >= FORCE_BYTES) {
          file.force(false);
          forced = file.position();
        }
      }
      file.force(true);
    }
  }

  private List<CopyRead.Builder> split(List<Range> ranges) {
    List<CopyRead.Builder> reads = new ArrayList<>();
    int room = 0;
    for (Range range : ranges) {
      for (long at = 0; at < range.length(); ) {
        if (room == 0) {
          reads.add(CopyRead.newBuilder().setShard(request.getShard()).setCopy(request.getCopy()));
          room = CopySource.MAX_READ_BYTES;
        }
        int length = (int) Math.min(room, range.length() - at);
        reads
            .get(reads.size() - 1)
            .addRangesBuilder()
            .setFile(range.file())
            .setOffset(range.offset() + at)
            .setLength(length);
        at += length;
        room -= length;
      }
    }
    return reads;
  }

  private void requireRoom() throws IOException {
    if (node.disk().measureRoomForCopies() <= 0) {
      throw new IOException("its disk has no room for what it lacks");
    }
  }
}
