package io.quorate.streams.protocol;

import com.google.protobuf.ByteString;
import java.util.zip.CRC32;

/**
 * What one Deliver frame has, for one credit.
 *
 * @param records each has an offset; a sub-batch is one entry with several records
 * @param data the entries
 * @param crc the CRC-32 of the data
 */
public record Chunk(
    long firstOffset, long timeMs, int entries, int records, ByteString data, int crc) {

  public static final int MAX_ENTRIES = 0xffff;

  /** Computes the checksum. */
  public static Chunk of(long firstOffset, long timeMs, int entries, int records, ByteString data) {
    CRC32 crc = new CRC32();
    crc.update(data.asReadOnlyByteBuffer());
    return new Chunk(firstOffset, timeMs, entries, records, data, (int) crc.getValue());
  }

  public long endOffset() {
    return firstOffset + records;
  }
}
