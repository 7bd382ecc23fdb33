package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockEntries;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Walks over the records of a block as messages, whatever protocol has published them. It unpacks
 * sub-batches. One that cannot be unpacked is a single {@link StreamEntries#RAW} message with the
 * batch's last offset. Not thread-safe.
 */
public final class StreamRecords {

  private static final int PLAIN = 0;
  private static final int GZIP = 1;

  private static final List<String> COMPRESSIONS =
      List.of("malformed", "gzip", "snappy", "lz4", "zstd", "unknown", "unknown", "unknown");

  private final String stream;
  private final boolean hasMessages;
  private final BlockEntries entries;
  private long from;
  private long offset;
  private long unpackedBytes;

  /** Of the stream protocol; null for a sub-batch that cannot be unpacked. */
  private @Nullable ByteString record;

  // The sub-batch that is being read: at most one of them.
  private @Nullable BlockEntries plain;
  private @Nullable GzipRecords gzip;

  /**
   * Stands before the first record.
   *
   * @param stream its name, which is the routing key of the stream protocol's messages
   */
  public StreamRecords(Block block, String stream) {
    this.stream = stream;
    this.hasMessages = block.hasMessages();
    this.entries = new BlockEntries(block.data(), block.firstOffset());
  }

  /** From now on {@link #next} passes over the records before this offset. */
  public void skipTo(long offset) {
    from = offset;
  }

  /** Goes to the next record; false at the end of the block. */
  public boolean next() {
    unpackedBytes = 0;
    if (nextInBatch()) {
      return true;
    }
    do {
      if (!entries.next()) {
        return false;
      }
      offset = lastOffset();
    } while (offset < from);
    record = hasMessages || entries.isBatch() ? null : entries.content();
    if (entries.isBatch() && openBatch()) {
      offset = entries.offset() - 1;
      return nextInBatch();
    }
    return true;
  }

  private long lastOffset() {
    return entries.offset() + entries.records() - 1;
  }

  /** False unless the sub-batch has just the records that it claims: offsets depend on that. */
  private boolean openBatch() {
    if (entries.compression() == PLAIN && hasClaimedRecords()) {
      plain = new BlockEntries(entries.content(), entries.offset());
    } else if (entries.compression() == GZIP) {
      unpackedBytes = entries.uncompressedBytes();
      gzip = GzipRecords.open(entries.content(), entries.records(), unpackedBytes);
    }
    return plain != null || gzip != null;
  }

  private boolean hasClaimedRecords() {
    BlockEntries inner = new BlockEntries(entries.content(), 0);
    int count = 0;
    while (inner.next()) {
      if (inner.isBatch()) {
        return false;
      }
      count++;
    }
    return count == entries.records() && inner.end() == entries.content().size();
  }

  private boolean nextInBatch() {
    while (plain != null && plain.next()) {
      if (plain.offset() >= from) {
        offset = plain.offset();
        record = plain.content();
        return true;
      }
    }
    plain = null;
    if (gzip != null) {
      while (offset < lastOffset()) {
        if (++offset >= from) {
          record = gzip.next();
          return true;
        }
        gzip.skip();
      }
      gzip.close();
      gzip = null;
    }
    return false;
  }

  public long offset() {
    return offset;
  }

  /** At most so much was unpacked to find this record, which may be far smaller. */
  public long unpackedBytes() {
    return unpackedBytes;
  }

  /** Decodes the record. */
  public Message message() {
    if (hasMessages) {
      return entries.message();
    }
    if (record == null) {
      String why = COMPRESSIONS.get(entries.compression());
      return StreamEntries.raw(entries.content(), stream, why, entries.records());
    }
    return StreamEntries.read(record, stream);
  }
}
