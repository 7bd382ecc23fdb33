package io.quorate.raftqueue.queue.storage;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A number for each slot of a {@link Chunk}, 0 by default. The numbers of neighbouring messages are
 * usually close, so only their distance from the first one is kept, in as few bits as the largest
 * distance needs. For one thread.
 */
final class SlotNumbers {
  /** What this object and the header of its array take. */
  private static final int OVERHEAD = 48;

  /** A larger distance needs all 64 bits. */
  private static final long MAX_DISTANCE = (1L << 31) - 1;

  private long[] words = new long[1];
  private long base;

  /** A power of two. With 64 bits, the words are the numbers themselves. */
  private int bits = 1;

  SlotNumbers copy() {
    SlotNumbers copy = new SlotNumbers();
    copy.words = words.clone();
    copy.base = base;
    copy.bits = bits;
    return copy;
  }

  long get(int slot) {
    int bit = slot * bits;
    long code = bit >> 6 < words.length ? (words[bit >> 6] >>> bit) & mask() : 0;
    return code == 0 || bits == Long.SIZE ? code : base + CodedInputStream.decodeZigZag64(code - 1);
  }

  void set(int slot, long value) {
    if (base == 0) {
      base = value;
    }
    while (!fits(value)) {
      widen();
    }
    int bit = slot * bits;
    int word = bit >> 6;
    if (word >= words.length) {
      words = Arrays.copyOf(words, 2 * Integer.highestOneBit(word));
    }
    words[word] = (words[word] & ~(mask() << bit)) | (code(value) << bit);
  }

  private boolean fits(long value) {
    long distance = value - base;
    return value == 0
        || bits == Long.SIZE
        || (distance >= -MAX_DISTANCE && distance <= MAX_DISTANCE && code(value) <= mask());
  }

  private long code(long value) {
    return value == 0 || bits == Long.SIZE
        ? value
        : CodedOutputStream.encodeZigZag64(value - base) + 1;
  }

  private long mask() {
    return -1L >>> (Long.SIZE - bits);
  }

  private void widen() {
    SlotNumbers narrow = copy();
    words = new long[1];
    bits *= 2;
    for (int slot = 0; slot < narrow.words.length * Long.SIZE / narrow.bits; slot++) {
      long value = narrow.get(slot);
      if (value != 0) {
        set(slot, value);
      }
    }
  }

  static long heapBytes(@Nullable SlotNumbers numbers) {
    return numbers == null ? 0 : OVERHEAD + (long) Long.BYTES * numbers.words.length;
  }
}
