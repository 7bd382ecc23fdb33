package io.quorate.raftqueue.queue.storage.disk;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.ArraySharing;
import io.quorate.raftqueue.queue.storage.Pages;
import java.io.DataInput;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Format of a record in a page file: {@code length:4 crc32c:4 record}. A record of several messages
 * has a {@link RecordIndex}.
 */
final class PageFormat {

  /** Bytes of length and checksum. */
  static final int HEADER = 8;

  private PageFormat() {}

  static int size(PageRecord record) {
    return HEADER + record.getSerializedSize() + RecordIndex.addedBytes(record);
  }

  /**
   * Writes a record into a buffer.
   *
   * @return the index after the record
   */
  static int encode(PageRecord record, byte[] buffer, int at) throws IOException {
    int length = size(record) - HEADER;
    int start = at + HEADER;
    CodedOutputStream out = CodedOutputStream.newInstance(buffer, start, length);
    RecordIndex.write(
        record,
        out,
        (message, bytes) -> crc(buffer, start + out.getTotalBytesWritten() - bytes, bytes));
    out.checkNoSpaceLeft();
    ByteBuffer.wrap(buffer, at, HEADER).putInt(length).putInt(crc(buffer, start, length));
    return start + length;
  }

  private interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  /** Writes a record without a copy of it, at the price of further passes for the checksums. */
  static void encodePage(PageRecord record, OutputStream out) throws IOException {
    encode(
        size(record) - HEADER,
        target -> {
          CodedOutputStream coded = CodedOutputStream.newInstance(target);
          RecordIndex.write(record, coded, (message, bytes) -> crc(message::writeTo));
          coded.flush();
        },
        out);
  }

  /** As {@link #encodePage}, for a record of another kind. */
  static void encode(MessageLite record, OutputStream out) throws IOException {
    encode(record.getSerializedSize(), record::writeTo, out);
  }

  private static void encode(int length, Content content, OutputStream out) throws IOException {
    out.write(ByteBuffer.allocate(HEADER).putInt(length).putInt(crc(content)).array());
    content.writeTo(out);
  }

  /**
   * Verifies length and checksum of a record.
   *
   * @throws IOException if it is damaged
   */
  static void check(byte[] bytes) throws IOException {
    if (bytes.length < HEADER) {
      throw new IOException("incomplete header");
    }
    ByteBuffer header = ByteBuffer.wrap(bytes, 0, HEADER);
    int length = header.getInt();
    if (length != bytes.length - HEADER) {
      throw new IOException(
          "wrong length: expected %d, got %d".formatted(bytes.length - HEADER, length));
    }
    if (header.getInt() != crc(bytes, HEADER, length)) {
      throw new IOException("wrong checksum");
    }
  }

  /** As {@link #check}, for the next {@code size} bytes, which need not fit into the buffer. */
  static boolean isIntact(DataInput in, int size, byte[] buffer) {
    try {
      in.readFully(buffer, 0, HEADER);
      ByteBuffer header = ByteBuffer.wrap(buffer);
      int length = header.getInt();
      int expected = header.getInt();
      CRC32C crc = new CRC32C();
      for (int left = size - HEADER; left > 0; left -= buffer.length) {
        int part = Math.min(left, buffer.length);
        in.readFully(buffer, 0, part);
        crc.update(buffer, 0, part);
      }
      return length == size - HEADER && expected == (int) crc.getValue();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Verifies and parses a record. A message may refer to {@code bytes}: see {@link ArraySharing}.
   *
   * @throws IOException if it is damaged, or of a later format version
   */
  static PageRecord decode(byte[] bytes) throws IOException {
    check(bytes);
    CodedInputStream in =
        UnsafeByteOperations.unsafeWrap(bytes, HEADER, bytes.length - HEADER).newCodedInput();
    boolean mayShare = ArraySharing.isWorthwhile(bytes.length - HEADER, bytes.length);
    in.enableAliasing(mayShare);
    PageRecord record = PageRecord.parseFrom(in);
    if (record.getVersion() > Pages.FORMAT_VERSION) {
      throw new IOException(
          "unknown format: expected version %d, got %d"
              .formatted(Pages.FORMAT_VERSION, record.getVersion()));
    }
    PageRecord content = record.toBuilder().clearIndex().clearChecksums().build();
    return mayShare ? copySmallMessages(content, bytes.length) : content;
  }

  private static PageRecord copySmallMessages(PageRecord record, int arrayBytes)
      throws IOException {
    PageRecord.Builder copy = record.toBuilder();
    for (int i = 0; i < record.getMessagesCount(); i++) {
      Message message = record.getMessages(i);
      if (!ArraySharing.isWorthwhile(message.getSerializedSize(), arrayBytes)) {
        copy.setMessages(i, Message.parseFrom(message.toByteArray()));
      }
    }
    return copy.build();
  }

  private static int crc(Content content) throws IOException {
    CRC32C crc = new CRC32C();
    content.writeTo(new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
    return (int) crc.getValue();
  }

  static int crc(byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }
}
