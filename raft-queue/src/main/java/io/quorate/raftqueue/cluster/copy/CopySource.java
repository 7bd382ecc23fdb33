package io.quorate.raftqueue.cluster.copy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.link.v1.CopyRead;
import io.quorate.link.v1.CopyRequest;
import io.quorate.link.v1.SnapshotToCopy;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.raft.StoredSnapshot;
import io.quorate.raftqueue.thread.Progress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/** The leader's side of the copy of one snapshot to one follower. Thread-safe. */
final class CopySource implements SnapshotPrelude {
  /** Of one reply, which must not keep messages waiting on the link. */
  static final int MAX_READ_BYTES = 256 << 10;

  private final NodeRpc rpc;
  private final int follower;
  private final StoredSnapshot snapshot;
  private final CopyRequest request;

  CopySource(NodeRpc rpc, int shard, int follower, StoredSnapshot snapshot) throws IOException {
    this.rpc = rpc;
    this.follower = follower;
    this.snapshot = snapshot;
    this.request =
        CopyRequest.newBuilder()
            .setShard(shard)
            .setCopy(ThreadLocalRandom.current().nextLong())
            .setSnapshot(
                SnapshotToCopy.newBuilder()
                    .setTerm(snapshot.term())
                    .setIndex(snapshot.index())
                    .setBytes(Files.size(snapshot.file()))
                    .setMd5(snapshot.md5()))
            .build();
  }

  long id() {
    return request.getCopy();
  }

  @Override
  public boolean bringsSnapshot() {
    return true;
  }

  @Override
  public CompletableFuture<Progress> advance(boolean isUrgent) {
    return rpc.copySegments(follower, request.toBuilder().setIsUrgent(isUrgent))
        .thenApply(
            reply ->
                new Progress(reply.getIsDone(), reply.getCopiedBytes(), reply.getTotalBytes()));
  }

  /** Returns the ranges one after the other. Blocks. */
  ByteString read(List<CopyRead.Range> ranges) throws IOException {
    long bytes =
        ranges.stream().mapToLong(range -> Integer.toUnsignedLong(range.getLength())).sum();
    if (bytes > MAX_READ_BYTES) {
      throw new IOException(
          "expected a read of at most " + MAX_READ_BYTES + " bytes, got " + bytes);
    }
    byte[] data = new byte[(int) bytes];
    int at = 0;
    for (CopyRead.Range range : ranges) {
      read(path(range.getFile()), range.getOffset(), ByteBuffer.wrap(data, at, range.getLength()));
      at += range.getLength();
    }
    if (!snapshot.isCurrent().getAsBoolean()) {
      throw new IOException("the leader has a newer snapshot");
    }
    return UnsafeByteOperations.unsafeWrap(data);
  }

  private Path path(String name) throws IOException {
    if (name.equals(LeaderFiles.SNAPSHOT)) {
      return snapshot.file();
    }
    if (!name.matches("\\d+\\.page")) {
      throw new IOException("expected the name of a page file");
    }
    return snapshot.attachments().resolve(name);
  }

  /** What a shortened file lacks stays zero. The follower finds that damage, and repairs it. */
  private static void read(Path file, long offset, ByteBuffer target) throws IOException {
    try (FileChannel in = FileChannel.open(file)) {
      in.position(offset);
      int count = 0;
      while (target.hasRemaining() && count >= 0) {
        count = in.read(target);
      }
    }
  }
}
