package io.quorate.raftqueue.cluster.copy;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.CopyRead;
import io.quorate.link.v1.CopyRequest;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.fetch.FileSource;
import io.quorate.raftqueue.fetch.Range;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The files of the snapshot that a leader has asked this node to copy. {@link CopySource} answers
 * the reads.
 */
record LeaderFiles(NodeRpc rpc, int node, CopyRequest request) implements FileSource {
  /** The name of the snapshot's own file. Page files have their names. */
  static final String SNAPSHOT = "";

  private static final Limits LIMITS =
      new Limits(CopySource.MAX_READ_BYTES, 4, NodeRpc.READ_TIMEOUT, 1);

  @Override
  public String name() {
    return "node " + node;
  }

  /** One failure ends the copy, because the leader begins another one with its latest snapshot. */
  @Override
  public Limits limits() {
    return LIMITS;
  }

  @Override
  public CompletableFuture<ByteBuffer> read(List<Range> ranges) {
    CopyRead.Builder read =
        CopyRead.newBuilder().setShard(request.getShard()).setCopy(request.getCopy());
    for (Range range : ranges) {
      read.addRangesBuilder()
          .setFile(range.file())
          .setOffset(range.offset())
          .setLength(Math.toIntExact(range.length()));
    }
    return rpc.readCopy(node, read).thenApply(ByteString::asReadOnlyByteBuffer);
  }
}
