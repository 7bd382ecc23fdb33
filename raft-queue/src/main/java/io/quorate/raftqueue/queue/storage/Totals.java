package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.digest.Digest;

/** Counters of all queues of a {@link MessageStore}. For one thread. */
final class Totals {

  /** Bytes of objects around a message in memory; measured with a short routing key. */
  static final long MESSAGE_OVERHEAD = 256;

  /** About what a record has for each message beside its body and its properties. */
  static final long RECORD_OVERHEAD = 32;

  /** Bytes of the property flags, which no limit counts. */
  static final int FLAG_BYTES = 2;

  /** Bytes of memory that a paged chunk takes; measured. */
  static final long CHUNK_OVERHEAD = 256;

  /** Bytes of memory that a {@link Page} takes with its extent. */
  static final long PAGE_OVERHEAD = 68;

  /** All messages, counted once for each queue. */
  long messages;

  /** Bytes of all messages, counted once for each queue. */
  long bytes;

  /** Bytes of messages in memory, each counted once. */
  long pageableBytes;

  /** The part of {@link #pageableBytes} in {@link Chunk#isSaved saved} chunks, and in buffers. */
  long savedBytes;

  /** Bytes of chunks that are being written. */
  long writingBytes;

  /** Bytes of messages and chunks that are being read. */
  long readingBytes;

  /** See {@link MessageStore#pollLargestRead}. */
  long largestRead;

  /** Messages in paged chunks. */
  long pagedMessages;

  /** Their bytes, without overhead. */
  long pagedBytes;

  /** Checksum of all queues and their messages. */
  final Digest digest = new Digest();

  long chunks;
  long pages;

  /** Bytes of the messages in chunks that are shed. */
  long shedBytes;

  /** Whether {@link PageCompactor} has to look at the chunks again. */
  boolean mayHaveThinChunks = true;

  /** Rises with each erasure. No chunk begins to use an earlier page, which may be a stale one. */
  short pageGeneration;

  /** Bytes that paged chunks keep for places, sizes and columns. */
  long keptBytes;

  /** Counts a chunk as paged out, or with -1 as no longer paged out. */
  void countPaged(Chunk chunk, int sign) {
    pagedMessages += (long) sign * chunk.count();
    pagedBytes += sign * (chunk.bytes - chunk.count() * MESSAGE_OVERHEAD);
    keptBytes += (long) sign * chunk.keptBytes();
    shedBytes += chunk.isShed() ? sign * chunk.bytes : 0;
  }

  /** Counts a chunk that may have become saved, or with -1 one that is about to cease to be. */
  void countSaved(Chunk chunk, int sign) {
    savedBytes += chunk.isSaved() ? sign * chunk.bytes : 0;
  }

  /** Bytes of memory that the messages take. */
  long residentBytes() {
    // A write in flight may still hold the pages of removed messages.
    return pageableBytes
        + CHUNK_OVERHEAD * chunks
        + PAGE_OVERHEAD * Math.min(pages, messages)
        + keptBytes;
  }

  /** Estimates what so many messages take in a record, from what they take in memory. */
  static long recordBytes(long memoryBytes, int messages) {
    return memoryBytes - messages * (MESSAGE_OVERHEAD - RECORD_OVERHEAD);
  }

  /** Bytes of bodies and properties of so many messages, from what they take in memory. */
  static long payload(long memoryBytes, long messages) {
    return memoryBytes - messages * (MESSAGE_OVERHEAD + FLAG_BYTES);
  }

  /** What a large body has beyond the beginning that is in the size of its message; else 0. */
  static int bytesInParts(int size, int bodySize) {
    return bodySize > size ? Math.max(0, bodySize - LargeBodies.BEGINNING_BYTES) : 0;
  }

  /** Bytes that a message takes in memory. */
  static int sizeOf(Message message) {
    return Math.toIntExact(
        MESSAGE_OVERHEAD + message.getProperties().size() + message.getBody().size());
  }
}
