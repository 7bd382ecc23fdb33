package io.quorate.raftqueue.shard;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.queue.storage.ArraySharing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/** Parses the log entries of a shard. */
final class EntryParser {

  private EntryParser() {}

  /** The only message or part of an entry may refer to its array: see {@link ArraySharing}. */
  @SuppressWarnings("ByteBufferBackingArray") // only its length is read
  static Batch parse(ByteBuffer entry) {
    try {
      if (entry.hasArray() && ArraySharing.isWorthwhile(entry.remaining(), entry.array().length)) {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(entry).newCodedInput();
        in.enableAliasing(true);
        Batch batch = Batch.parseFrom(in);
        if (ArraySharing.isWorthwhile(onlyMessageBytes(batch), entry.array().length)) {
          return batch;
        }
      }
      return Batch.parseFrom(CodedInputStream.newInstance(entry));
    } catch (IOException e) {
      throw new UncheckedIOException("invalid log entry", e);
    }
  }

  private static int onlyMessageBytes(Batch batch) {
    if (batch.getRunsCount() != 1 || batch.getRuns(0).getOperationsCount() != 1) {
      return 0;
    }
    Operation only = batch.getRuns(0).getOperations(0);
    return only.getEnqueue().getMessage().getSerializedSize()
        + only.getBody().getPart().getData().size();
  }
}
