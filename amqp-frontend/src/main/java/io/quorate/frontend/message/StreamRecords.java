package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.BlockEntries;
import io.quorate.raftqueue.api.StreamBlock;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Walks over the records of a block as messages, whatever protocol has published them. It unpacks
 * one sub-batch at a time. One that cannot be unpacked is a single {@link StreamEntries#RAW}
 * message with the batch's last offset. Not thread-safe.
 */
public final class StreamRecords {

  private static final int MAX_UNPACKED_BYTES = 16 << 20;

  /** Deflate cannot pack better: a publisher that claims more gets no memory for it. */
  private static final int MAX_RATIO = 1_032;

  private static final List<String> COMPRESSIONS =
      List.of("malformed", "gzip", "snappy", "lz4", "zstd", "unknown", "unknown", "unknown");

  private final String stream;
  private final boolean hasMessages;
  private final BlockEntries entries;
  private @Nullable BlockEntries batch;
  private long from;

  /**
   * Stands before the first record.
   *
   * @param stream its name, which is the routing key of the stream protocol's messages
   */
  public StreamRecords(StreamBlock block, String stream) {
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
    while (true) {
      BlockEntries unpacked = batch;
      if (unpacked != null && unpacked.next()) {
        if (unpacked.offset() >= from) {
          return true;
        }
        continue;
      }
      batch = null;
      if (!entries.next()) {
        return false;
      }
      if (offset() >= from) {
        batch = entries.isBatch() ? unpack() : null;
        if (batch == null) {
          return true;
        }
      }
    }
  }

  public long offset() {
    return batch == null ? entries.offset() + entries.records() - 1 : batch.offset();
  }

  /** Decodes the record. */
  public Message message() {
    if (hasMessages) {
      return entries.message();
    }
    if (batch == null && entries.isBatch()) {
      String why = COMPRESSIONS.get(entries.compression());
      return StreamEntries.raw(entries.content(), stream, why, entries.records());
    }
    return StreamEntries.read((batch == null ? entries : batch).content(), stream);
  }

  /** Null unless the sub-batch has just the records that it claims: offsets depend on that. */
  private @Nullable BlockEntries unpack() {
    ByteString data =
        switch (entries.compression()) {
          case 0 -> entries.content();
          case 1 -> gunzip(entries.content(), entries.uncompressedBytes());
          default -> null;
        };
    if (data == null) {
      return null;
    }
    BlockEntries inner = new BlockEntries(data, 0);
    int count = 0;
    while (inner.next()) {
      if (inner.isBatch()) {
        return null;
      }
      count++;
    }
    return count == entries.records() && inner.end() == data.size()
        ? new BlockEntries(data, entries.offset())
        : null;
  }

  /** Null if it is damaged or too large. */
  private static @Nullable ByteString gunzip(ByteString packed, long size) {
    if (size > Math.min(MAX_UNPACKED_BYTES, (long) MAX_RATIO * packed.size())) {
      return null;
    }
    Inflater inflater = new Inflater(true);
    try {
      inflater.setInput(packed.substring(gzipHeaderLength(packed)).asReadOnlyByteBuffer());
      ByteBuffer out = ByteBuffer.allocate((int) size + 1); // the last byte shows a wrong size
      inflater.inflate(out);
      return inflater.finished() ? UnsafeByteOperations.unsafeWrap(out.flip()) : null;
    } catch (DataFormatException | IndexOutOfBoundsException e) {
      return null;
    } finally {
      inflater.end();
    }
  }

  /** RFC 1952, 2.3: flags announce extra bytes, a name, a comment and a checksum. */
  private static int gzipHeaderLength(ByteString packed) {
    int flags = packed.byteAt(3);
    int length = 10;
    if ((flags & 4) != 0) {
      length += 2 + (packed.byteAt(10) & 0xff) + ((packed.byteAt(11) & 0xff) << 8);
    }
    for (int texts = Integer.bitCount(flags & (8 | 16)); texts > 0; length++) {
      texts -= packed.byteAt(length) == 0 ? 1 : 0;
    }
    return length + (flags & 2);
  }
}
