package io.quorate.raftqueue.records;

import com.google.protobuf.CodedInputStream;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.stats.Client;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Steps through the records of a {@link Block}. It allocates nothing for a record until it is asked
 * for {@link #record}, because the writer and each search pass many that they do not need.
 */
final class BlockReader {

  private final byte[] bytes;
  private final int size;
  private final long[] numbers = new long[Block.KINDS.length * Block.NUMBERS];

  /** Where the length of each text is. The first octet of a block is no such place. */
  private final int[] textsAt = new int[Block.KINDS.length * Block.TEXTS];

  private final int[] textCounts = new int[Block.KINDS.length];
  private int at;
  private int kind;

  BlockReader(byte[] bytes, int size) {
    this.bytes = bytes;
    this.size = size;
  }

  /** Goes to the next record, and returns false behind the last. */
  boolean next() {
    if (at == size) {
      return false;
    }
    kind = bytes[at++];
    for (int flags = octet(); flags != 0; flags &= flags - 1) {
      numbers[kind * Block.NUMBERS + Integer.numberOfTrailingZeros(flags)] += difference();
    }
    if (Block.hasTexts(kind())) {
      int flags = octet() | octet() << 8;
      if ((flags & Block.TEXT_COUNT_BIT) != 0) {
        textCounts[kind] = octet();
      }
      if ((flags & Block.USER_ID_BIT) != 0) {
        numbers[kind * Block.NUMBERS + Block.USER_ID] += difference();
      }
      for (flags &= (1 << Block.TEXTS) - 1; flags != 0; flags &= flags - 1) {
        textsAt[kind * Block.TEXTS + Integer.numberOfTrailingZeros(flags)] = at;
        int length = octet();
        at += length;
      }
    }
    return true;
  }

  private int octet() {
    return bytes[at++] & 0xff;
  }

  private long difference() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      long part = octet();
      value |= (part & 0x7f) << shift;
      if (part < 0x80) {
        return CodedInputStream.decodeZigZag64(value);
      }
    }
  }

  RecordKind kind() {
    return Block.KINDS[kind];
  }

  long number(int index) {
    return numbers[kind * Block.NUMBERS + index];
  }

  byte[] bytes() {
    return bytes;
  }

  /** The length of the block in {@link #bytes}. */
  int size() {
    return size;
  }

  /** The number of this record's own texts. */
  int textCount() {
    return textCounts[kind];
  }

  /** Where a text of this record begins in {@link #bytes}. */
  int textOffset(int index) {
    return textsAt[kind * Block.TEXTS + index] + 1;
  }

  int textLength(int index) {
    int lengthAt = textsAt[kind * Block.TEXTS + index];
    boolean isAbsent = lengthAt == 0 || (index < Block.OWN_TEXTS && index >= textCounts[kind]);
    return isAbsent ? 0 : bytes[lengthAt] & 0xff;
  }

  private String text(int index) {
    return new String(bytes, textOffset(index), textLength(index), StandardCharsets.UTF_8);
  }

  MessageRecord record() {
    List<String> texts = new ArrayList<>(textCounts[kind]);
    for (int i = 0; i < textCounts[kind]; i++) {
      texts.add(text(i));
    }
    return new MessageRecord(
        kind(),
        number(Block.TIME),
        number(Block.ORDER),
        number(Block.MARK),
        number(Block.QUEUE),
        number(Block.POSITION),
        number(Block.AMOUNT),
        Block.hasClient(kind()) ? client() : null,
        texts);
  }

  private Client client() {
    return new Client(
        text(Block.VHOST),
        number(Block.VHOST_ID),
        text(Block.USER),
        number(Block.USER_ID),
        text(Block.PROTOCOL),
        text(Block.CONNECTION),
        (int) number(Block.CHANNEL),
        text(Block.CLIENT_NAME));
  }
}
