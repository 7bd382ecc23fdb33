package io.quorate.raftqueue.records;

import io.quorate.raftqueue.api.records.MessageRecord;
import java.util.function.IntConsumer;
import java.util.zip.CRC32C;

/**
 * The hashes by which the index finds a block. Files have them, so these functions must not change.
 * Neighbouring marks and positions share a key, which keeps the index small. For one thread.
 */
final class Keys {

  static final int NEIGHBOUR_BITS = 6;

  // What a hash is of. A text has its index in the record instead.
  private static final int MARK = 10;
  private static final int PLACE = 11;
  private static final int ARRIVALS = 12;
  private static final int RANGES = 13;
  private static final int QUEUE_ID = 14;
  private static final int QUEUE_NAME = 15;

  private final CRC32C crc = new CRC32C();

  static int ofMark(long mark) {
    return mix(MARK, mark >> NEIGHBOUR_BITS, 0);
  }

  static int ofPlace(long queueId, long position) {
    return mix(PLACE, queueId, position >> NEIGHBOUR_BITS);
  }

  static int ofArrivals(long queueId) {
    return mix(ARRIVALS, queueId, 0);
  }

  static int ofRanges(long queueId) {
    return mix(RANGES, queueId, 0);
  }

  static int ofGoneQueue(long queueId) {
    return mix(QUEUE_ID, queueId, 0);
  }

  int ofGoneQueue(String name) {
    return ofText(QUEUE_NAME, name);
  }

  /**
   * @param index of the text in a publication
   */
  int ofText(int index, String text) {
    byte[] octets = Block.encode(text);
    return ofText(index, octets, 0, octets.length);
  }

  private int ofText(int subject, byte[] bytes, int offset, int length) {
    crc.reset();
    crc.update(bytes, offset, length);
    return mix(subject, crc.getValue(), length);
  }

  private static int mix(int subject, long first, long second) {
    long hash = (first + subject * 0x9e3779b97f4a7c15L) * 0xbf58476d1ce4e5b9L;
    hash = ((hash ^ hash >>> 31) + second) * 0x94d049bb133111ebL;
    return (int) (hash >>> 32);
  }

  /** Passes the keys of the record that a reader is at. */
  void of(BlockReader record, IntConsumer keys) {
    long queueId = record.number(Block.QUEUE);
    switch (record.kind().shape()) {
      case PUBLICATION -> {
        keys.accept(ofMark(record.number(Block.MARK)));
        keys.accept(ofText(MessageRecord.ROUTING_KEY, record, MessageRecord.ROUTING_KEY));
        for (int id = MessageRecord.MESSAGE_ID; id <= MessageRecord.CORRELATION_ID; id++) {
          if (record.textLength(id) > 0) {
            keys.accept(ofText(id, record, id));
          }
        }
      }
      case ANSWER -> keys.accept(ofMark(record.number(Block.MARK)));
      case ARRIVAL -> {
        keys.accept(ofMark(record.number(Block.MARK)));
        keys.accept(ofArrivals(queueId));
        keys.accept(ofPlace(queueId, record.number(Block.POSITION)));
      }
      case DELIVERY, RETURN, REMOVAL ->
          keys.accept(ofPlace(queueId, record.number(Block.POSITION)));
      case TRASH -> {
        keys.accept(ofMark(record.number(Block.MARK)));
        keys.accept(ofPlace(queueId, record.number(Block.POSITION)));
      }
      case RANGE -> keys.accept(ofRanges(queueId));
      case QUEUE -> {
        keys.accept(ofGoneQueue(queueId));
        keys.accept(ofText(QUEUE_NAME, record, MessageRecord.NAME));
      }
      case GAP -> {}
    }
  }

  private int ofText(int subject, BlockReader record, int index) {
    return ofText(subject, record.bytes(), record.textOffset(index), record.textLength(index));
  }
}
