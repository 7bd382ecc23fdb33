package io.quorate.raftqueue.records;

import com.google.protobuf.CodedOutputStream;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.stats.Client;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes records into a buffer that {@link BlockReader} can read on its own. For one thread at a
 * time.
 *
 * <p>A record has only what differs from the last one of its kind in the block: an octet for the
 * kind, an octet with a bit for each number that differs, and these differences as varints. If its
 * shape has texts, two octets with a bit for each text that differs follow, then each such text
 * behind its length. So an ack usually takes four octets.
 */
final class Block {

  static final int BYTES = 64 << 10;

  /** Bounds the keys of a block, and the work of reading one. */
  static final int MAX_RECORDS = 8_192;

  /** A longer text is cut. */
  static final int MAX_TEXT_BYTES = 255;

  // The numbers of a record.
  static final int TIME = 0;
  static final int ORDER = 1;
  static final int MARK = 2;
  static final int QUEUE = 3;
  static final int POSITION = 4;
  static final int AMOUNT = 5;
  static final int CHANNEL = 6;
  static final int VHOST_ID = 7;
  static final int USER_ID = 8;
  static final int NUMBERS = 9;

  // The record's own texts come first, and those of its client follow.
  static final int OWN_TEXTS = 4;
  static final int VHOST = 4;
  static final int USER = 5;
  static final int PROTOCOL = 6;
  static final int CONNECTION = 7;
  static final int CLIENT_NAME = 8;
  static final int TEXTS = 9;

  /** The bit for the number of own texts, which follows the other bits if it differs. */
  static final int TEXT_COUNT_BIT = 1 << TEXTS;

  /** The bit for {@link #USER_ID}, which has none among the numbers. It precedes the texts. */
  static final int USER_ID_BIT = TEXT_COUNT_BIT << 1;

  static final RecordKind[] KINDS = RecordKind.values();

  private static final int MAX_RECORD_BYTES = 8 + NUMBERS * 10 + TEXTS * (1 + MAX_TEXT_BYTES);

  private final byte[] bytes = new byte[BYTES];
  private final long[] lastNumbers = new long[KINDS.length * NUMBERS];
  private final String[] lastTexts = new String[KINDS.length * TEXTS];
  private final int[] lastTextCounts = new int[KINDS.length];
  private int size;
  private int records;

  Block() {
    clear();
  }

  static boolean hasClient(RecordKind kind) {
    return kind.shape() == RecordKind.Shape.PUBLICATION
        || kind.shape() == RecordKind.Shape.DELIVERY;
  }

  static boolean hasTexts(RecordKind kind) {
    return hasClient(kind)
        || kind.shape() == RecordKind.Shape.RANGE
        || kind.shape() == RecordKind.Shape.TRASH
        || kind.shape() == RecordKind.Shape.QUEUE;
  }

  /** A text as a file has it. */
  static byte[] encode(String text) {
    byte[] octets = text.getBytes(StandardCharsets.UTF_8);
    if (octets.length <= MAX_TEXT_BYTES) {
      return octets;
    }
    int end = MAX_TEXT_BYTES;
    while ((octets[end] & 0xc0) == 0x80) {
      end--;
    }
    return Arrays.copyOf(octets, end);
  }

  void clear() {
    size = 0;
    records = 0;
    Arrays.fill(lastNumbers, 0);
    Arrays.fill(lastTexts, "");
    Arrays.fill(lastTextCounts, 0);
  }

  boolean isFull() {
    return size > BYTES - MAX_RECORD_BYTES || records == MAX_RECORDS;
  }

  byte[] bytes() {
    return bytes;
  }

  int size() {
    return size;
  }

  /** Adds a record to a block that is not full. */
  @SuppressWarnings("EnumOrdinal") // the format has it
  void add(MessageRecord record) {
    int kind = record.kind().ordinal();
    Client client = record.client();
    records++;
    bytes[size] = (byte) kind;
    int flagsAt = size + 1;
    size += 2;
    int flags =
        putNumber(kind, TIME, record.timeMs())
            | putNumber(kind, ORDER, record.order())
            | putNumber(kind, MARK, record.mark())
            | putNumber(kind, QUEUE, record.queueId())
            | putNumber(kind, POSITION, record.position())
            | putNumber(kind, AMOUNT, record.amount());
    if (client != null) {
      flags |=
          putNumber(kind, CHANNEL, client.channel()) | putNumber(kind, VHOST_ID, client.vhostId());
    }
    bytes[flagsAt] = (byte) flags;
    if (hasTexts(record.kind())) {
      putTexts(kind, record);
    }
  }

  private int putNumber(int kind, int index, long value) {
    long difference = value - lastNumbers[kind * NUMBERS + index];
    if (difference == 0) {
      return 0;
    }
    lastNumbers[kind * NUMBERS + index] = value;
    long rest = CodedOutputStream.encodeZigZag64(difference);
    while ((rest & ~0x7fL) != 0) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
    return 1 << index;
  }

  private void putTexts(int kind, MessageRecord record) {
    int flagsAt = size;
    size += 2;
    int flags = 0;
    int count = record.texts().size();
    if (count != lastTextCounts[kind]) {
      lastTextCounts[kind] = count;
      bytes[size++] = (byte) count;
      flags = TEXT_COUNT_BIT;
    }
    Client client = record.client();
    if (client != null && putNumber(kind, USER_ID, client.userId()) != 0) {
      flags |= USER_ID_BIT;
    }
    for (int i = 0; i < count; i++) {
      flags |= putText(kind, i, record.text(i));
    }
    if (client != null) {
      flags |=
          putText(kind, VHOST, client.vhost())
              | putText(kind, USER, client.user())
              | putText(kind, PROTOCOL, client.protocol())
              | putText(kind, CONNECTION, client.connection())
              | putText(kind, CLIENT_NAME, client.name());
    }
    bytes[flagsAt] = (byte) flags;
    bytes[flagsAt + 1] = (byte) (flags >> 8);
  }

  private int putText(int kind, int index, String text) {
    if (text.equals(lastTexts[kind * TEXTS + index])) {
      return 0;
    }
    lastTexts[kind * TEXTS + index] = text;
    byte[] octets = encode(text);
    bytes[size++] = (byte) octets.length;
    System.arraycopy(octets, 0, bytes, size, octets.length);
    size += octets.length;
    return 1 << index;
  }
}
