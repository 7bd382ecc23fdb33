package io.quorate.raftqueue.api.stream;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;

/**
 * Walks over the data of a {@link Block}. It has the form that the stream protocol gives the data
 * of a chunk. An entry is either four bytes of length and one record; or a sub-batch: a byte with
 * the highest bit set and the compression in the next three, two bytes for the number of records,
 * four for their uncompressed length, four for the stored length, and these bytes.
 */
public final class BlockEntries {

  static final int ENTRY_HEADER_BYTES = 4;
  private static final int BATCH_HEADER_BYTES = 11;

  private final ByteString data;
  private long offset;
  private int records;
  private int start;
  private int end;
  private boolean isBatch;

  /** Stands before the first entry. */
  public BlockEntries(ByteString data, long firstOffset) {
    this.data = data;
    this.offset = firstOffset;
  }

  /** Goes to the next entry; false unless a whole one follows. */
  public boolean next() {
    int left = data.size() - end;
    if (left < ENTRY_HEADER_BYTES) {
      return false;
    }
    boolean isNextBatch = data.byteAt(end) < 0;
    int header = isNextBatch ? BATCH_HEADER_BYTES : ENTRY_HEADER_BYTES;
    int length = left < header ? -1 : number(end + header - Integer.BYTES, Integer.BYTES);
    if (length < 0 || length > left - header) {
      return false;
    }
    offset += records;
    isBatch = isNextBatch;
    start = end;
    end += header + length;
    records = isBatch ? number(start + 1, Short.BYTES) : 1;
    return true;
  }

  private int number(int at, int bytes) {
    int value = 0;
    for (int i = 0; i < bytes; i++) {
      value = value << 8 | (data.byteAt(at + i) & 0xff);
    }
    return value;
  }

  /** Of the entry's first record. */
  public long offset() {
    return offset;
  }

  public int records() {
    return records;
  }

  /** Where the entry begins in the data, with its length. */
  public int start() {
    return start;
  }

  /** Where the next entry begins. */
  public int end() {
    return end;
  }

  public boolean isBatch() {
    return isBatch;
  }

  /** Of a sub-batch: 0 for none, then gzip, snappy, LZ4 and zstd. */
  public int compression() {
    return data.byteAt(start) >> 4 & 7;
  }

  /** Of a sub-batch, as its publisher claims. */
  public long uncompressedBytes() {
    return Integer.toUnsignedLong(number(start + 3, Integer.BYTES));
  }

  /** The record, or the stored bytes of a sub-batch. */
  public ByteString content() {
    return data.substring(start + (isBatch ? BATCH_HEADER_BYTES : ENTRY_HEADER_BYTES), end);
  }

  /** In a block of {@link Block.Kind#MESSAGES}. */
  public Message message() {
    return MessageLayout.read(content());
  }
}
