package io.quorate.raftqueue.queue.storage.disk;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.quorate.log.v1.PageRecord;
import io.quorate.log.v1.PageRecordOrBuilder;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.ArraySharing;
import io.quorate.raftqueue.queue.storage.Pages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Lets single messages of a page record be found and verified. This is a stored format:
 *
 * <pre>
 *   field index      tag:1 length:2 queue_id:8 first_position:8 offset:4 ...
 *   the fields from version to slots
 *   for each slot    field messages, then field checksums
 * </pre>
 *
 * The offset of a slot says where its two fields begin, counted from the record's header, and the
 * next offset says where they end. All numbers are little endian. A checksum covers the message,
 * its slot, the queue and the first position, so a damaged index cannot lead to another message. It
 * also covers the record's version, so a message of another format is refused without a read of
 * that field.
 *
 * <p>Invariant: the bytes are a valid {@link PageRecord} of version 1. Earlier releases skip the
 * two fields that they do not know, and none of their own records begins with the index's tag.
 */
final class RecordIndex {

  /** The bytes of a record, counted from its header. */
  interface Source {
    byte[] read(int from, int length) throws IOException;
  }

  /** Computes the CRC-32C of the message that was just written, and that has so many bytes. */
  interface Checksums {
    int of(Message message, int bytes) throws IOException;
  }

  /** A smaller record is read faster as a whole. */
  private static final int MIN_RECORD_BYTES = 2 << 10;

  private static final int TAG =
      PageRecord.INDEX_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int TAG_AND_LENGTH_BYTES = 3;
  private static final int NAME_BYTES = 2 * Long.BYTES;
  private static final int NAME_AT = PageFormat.HEADER + TAG_AND_LENGTH_BYTES;
  private static final int OFFSETS_AT = NAME_AT + NAME_BYTES;
  private static final int CHECKSUM_FIELD_BYTES = 1 + Integer.BYTES;
  private static final long MIX = 0x9E3779B97F4A7C15L;

  private RecordIndex() {}

  static boolean isWorthwhile(PageRecord record) {
    return record.getSlotsCount() > 1 && record.getSerializedSize() > MIN_RECORD_BYTES;
  }

  /** Whether a record that begins with these bytes has an index. */
  static boolean isIn(byte[] bytes) {
    return bytes.length > OFFSETS_AT && bytes[PageFormat.HEADER] == TAG;
  }

  // ---- writing

  static int addedBytes(PageRecord record) {
    return isWorthwhile(record)
        ? TAG_AND_LENGTH_BYTES + indexBytes(record) + CHECKSUM_FIELD_BYTES * record.getSlotsCount()
        : 0;
  }

  private static int indexBytes(PageRecord record) {
    return NAME_BYTES + Integer.BYTES * (record.getSlots(record.getSlotsCount() - 1) + 2);
  }

  /** Writes the fields of a record, with an index if that is worthwhile. */
  static void write(PageRecord record, CodedOutputStream out, Checksums checksums)
      throws IOException {
    if (!isWorthwhile(record)) {
      record.writeTo(out);
      return;
    }
    PageRecord head = record.toBuilder().clearMessages().build();
    writeIndex(record, head.getSerializedSize(), out);
    head.writeTo(out);
    for (int i = 0; i < record.getSlotsCount(); i++) {
      Message message = record.getMessages(i);
      out.writeMessage(PageRecord.MESSAGES_FIELD_NUMBER, message);
      out.writeFixed32(
          PageRecord.CHECKSUMS_FIELD_NUMBER,
          checksums.of(message, message.getSerializedSize()) ^ salt(record, record.getSlots(i)));
    }
  }

  private static void writeIndex(PageRecord record, int headBytes, CodedOutputStream out)
      throws IOException {
    int length = indexBytes(record);
    out.writeRawByte(TAG);
    // The length is a varint that always takes two bytes, so that the offsets have a fixed place.
    out.writeRawByte((length & 0x7F) | 0x80);
    out.writeRawByte(length >> 7);
    out.writeFixed64NoTag(record.getQueueId());
    out.writeFixed64NoTag(record.getFirstPosition());
    int offset = NAME_AT + length + headBytes;
    int slot = 0;
    for (int i = 0; i < record.getSlotsCount(); i++) {
      for (; slot <= record.getSlots(i); slot++) {
        out.writeFixed32NoTag(offset);
      }
      offset +=
          CodedOutputStream.computeMessageSize(
                  PageRecord.MESSAGES_FIELD_NUMBER, record.getMessages(i))
              + CHECKSUM_FIELD_BYTES;
    }
    out.writeFixed32NoTag(offset);
  }

  private static int salt(PageRecordOrBuilder record, int slot) {
    long name = (record.getQueueId() * MIX + record.getFirstPosition()) * MIX + slot;
    return (int) ((name * MIX) >>> Integer.SIZE) + record.getVersion() - 1;
  }

  // ---- reading

  /**
   * Reads the index up to the last of some slots, and then their messages. Neighbours are read
   * together, also across a gap that is no larger than the message behind it.
   *
   * @param size of the record with its header
   * @return a record with those of the messages that are intact; null if there is no index
   * @throws IOException if the file cannot be read, or the index is damaged
   */
  static @Nullable PageRecord read(Source source, int size, BitSet slots) throws IOException {
    if (size <= MIN_RECORD_BYTES) {
      return null;
    }
    byte[] start = source.read(0, OFFSETS_AT + Integer.BYTES * (slots.length() + 1));
    if (!isIn(start)) {
      return null;
    }
    ByteBuffer index = ByteBuffer.wrap(start).order(ByteOrder.LITTLE_ENDIAN);
    checkOffsets(index, size, slots);
    PageRecord.Builder record =
        PageRecord.newBuilder()
            .setVersion(Pages.FORMAT_VERSION)
            .setQueueId(index.getLong(NAME_AT))
            .setFirstPosition(index.getLong(NAME_AT + Long.BYTES));
    int slot = slots.nextSetBit(0);
    while (slot >= 0) {
      int last = lastOfRun(index, slots, slot);
      int from = offset(index, slot);
      byte[] run = source.read(from, offset(index, last + 1) - from);
      for (; slot >= 0 && slot <= last; slot = slots.nextSetBit(slot + 1)) {
        int salt = salt(record, slot);
        Message message =
            parse(run, offset(index, slot) - from, offset(index, slot + 1) - from, salt);
        if (message != null) {
          record.addSlots(slot).addMessages(message);
        }
      }
    }
    return record.clearVersion().build();
  }

  private static int offset(ByteBuffer index, int slot) {
    return index.getInt(OFFSETS_AT + Integer.BYTES * slot);
  }

  private static void checkOffsets(ByteBuffer index, int size, BitSet slots) throws IOException {
    int end = 0;
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
      int from = offset(index, slot);
      int to = offset(index, slot + 1);
      if (from < end || (long) to - from <= CHECKSUM_FIELD_BYTES || to > size) {
        throw new IOException("invalid index at slot " + slot);
      }
      end = to;
    }
  }

  private static int lastOfRun(ByteBuffer index, BitSet slots, int first) {
    int last = first;
    for (int next = slots.nextSetBit(last + 1); next >= 0; next = slots.nextSetBit(last + 1)) {
      int gap = offset(index, next) - offset(index, last + 1);
      if (gap > offset(index, next + 1) - offset(index, next)) {
        break;
      }
      last = next;
    }
    return last;
  }

  /** Returns the message of the two fields between these indexes, or null if they are damaged. */
  private static @Nullable Message parse(byte[] run, int from, int to, int salt)
      throws IOException {
    int end = to - CHECKSUM_FIELD_BYTES;
    int start = from + 2; // behind the tag and the first byte of the length
    while (start < end && run[start - 1] < 0) {
      start++;
    }
    int length = end - start;
    int checksum = ByteBuffer.wrap(run).order(ByteOrder.LITTLE_ENDIAN).getInt(end + 1);
    if (length < 0 || checksum != (PageFormat.crc(run, start, length) ^ salt)) {
      return null;
    }
    if (!ArraySharing.isWorthwhile(length, run.length)) {
      return Message.parser().parseFrom(run, start, length);
    }
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(run, start, length).newCodedInput();
    in.enableAliasing(true);
    return Message.parseFrom(in);
  }
}
