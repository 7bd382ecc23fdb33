package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * The records of a sub-batch in gzip. It unpacks one record at a time: each consumer has its own,
 * and the memory for reads counts only the packed bytes, which can be a thousandth. Not
 * thread-safe.
 */
final class GzipRecords {

  private static final int MAX_UNPACKED_BYTES = 16 << 20;

  private final Inflater inflater = new Inflater(true);
  private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
  private final ByteBuffer skipped = ByteBuffer.allocate(4 << 10);

  /** Its memory outside the heap is freed by {@link #close}, or else by the garbage collector. */
  private GzipRecords(ByteString deflated) {
    inflater.setInput(deflated.asReadOnlyByteBuffer());
  }

  /**
   * Stands before the first record. Null if the sub-batch is damaged, too large, or has other
   * records than it claims; that has to be known before the first of them is delivered.
   */
  static @Nullable GzipRecords open(ByteString packed, int records, long unpackedBytes) {
    int header = headerLength(packed);
    if (unpackedBytes > MAX_UNPACKED_BYTES || header > packed.size()) {
      return null;
    }
    GzipRecords trial = new GzipRecords(packed.substring(header));
    try {
      return trial.has(records, unpackedBytes) ? new GzipRecords(packed.substring(header)) : null;
    } finally {
      trial.close();
    }
  }

  /** RFC 1952, 2.3: flags announce extra bytes, a name, a comment and a checksum. */
  private static int headerLength(ByteString packed) {
    try {
      int flags = packed.byteAt(3);
      int length = 10;
      if ((flags & 4) != 0) {
        length += 2 + (packed.byteAt(10) & 0xff) + ((packed.byteAt(11) & 0xff) << 8);
      }
      for (int texts = Integer.bitCount(flags & (8 | 16)); texts > 0; length++) {
        texts -= packed.byteAt(length) == 0 ? 1 : 0;
      }
      return length + (flags & 2);
    } catch (IndexOutOfBoundsException e) {
      return Integer.MAX_VALUE;
    }
  }

  private boolean has(int records, long maxBytes) {
    for (int i = 0; i < records; i++) {
      int bytes = nextLength();
      if (bytes < 0 || inflater.getBytesWritten() + bytes > maxBytes || !skip(bytes)) {
        return false;
      }
    }
    return !skip(1) && inflater.finished();
  }

  /** Passes over a record. */
  void skip() {
    skip(nextLength());
  }

  /** The caller counts the records. */
  ByteString next() {
    ByteBuffer record = ByteBuffer.allocate(nextLength());
    fill(record);
    return UnsafeByteOperations.unsafeWrap(record.array());
  }

  void close() {
    inflater.end();
  }

  /** Negative if none follows, or a sub-batch. */
  private int nextLength() {
    return fill(length.clear()) ? length.getInt(0) : -1;
  }

  private boolean skip(int bytes) {
    for (int left = bytes; left > 0; left -= skipped.limit()) {
      if (!fill(skipped.clear().limit(Math.min(left, skipped.capacity())))) {
        return false;
      }
    }
    return true;
  }

  /** With all input at hand, one call yields all that there is. */
  private boolean fill(ByteBuffer target) {
    try {
      inflater.inflate(target);
      return !target.hasRemaining();
    } catch (DataFormatException e) {
      return false;
    }
  }
}
