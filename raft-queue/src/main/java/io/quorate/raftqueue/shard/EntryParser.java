package io.quorate.raftqueue.shard;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.log.v1.Batch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/** Parses the log entries of a shard. */
final class EntryParser {
  private static final int LARGE_BYTES = 1 << 20;

  private EntryParser() {}

  /**
   * A large message that nearly fills the array of its entry refers to that array. Others are
   * copied, since each would keep the whole array in memory.
   */
  @SuppressWarnings("ByteBufferBackingArray") // only its length is read
  static Batch parse(ByteBuffer entry) {
    try {
      if (entry.remaining() >= LARGE_BYTES
          && entry.hasArray()
          && entry.remaining() > entry.array().length / 8 * 7) {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(entry).newCodedInput();
        in.enableAliasing(true);
        Batch batch = Batch.parseFrom(in);
        if (isOneMessage(batch)) {
          return batch;
        }
      }
      return Batch.parseFrom(CodedInputStream.newInstance(entry));
    } catch (IOException e) {
      throw new UncheckedIOException("invalid log entry", e);
    }
  }

  private static boolean isOneMessage(Batch batch) {
    return batch.getRunsCount() == 1
        && batch.getRuns(0).getOperationsCount() == 1
        && batch.getRuns(0).getOperations(0).getEnqueue().getMessage().getSerializedSize()
            > batch.getSerializedSize() / 8 * 7;
  }
}
