package io.quorate.raftqueue.queue.storage;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Says for each slot of a chunk which page has its message, and in which slot of that page's
 * record. This is the form to work with; memory and snapshots keep the result of {@link #encode}.
 *
 * <p>The encoding is a stored format. Each slot has the step from the previous slot's page number,
 * where -1 is no page. A slot with a page then has the number of slots that it skips in that page.
 * Each of these numbers is zigzag-encoded, raised by one, and written in Elias's gamma code, with
 * the lowest bit of each byte first. So consecutive messages take two bits each.
 *
 * @param <P> what identifies a page
 */
public final class Places<P> {
  /** The slots of a chunk, and those of a record. */
  public static final int SLOTS = Chunk.SIZE;

  private static final int NONE = -1;

  private final List<P> pages = new ArrayList<>();
  private final int[] numbers = new int[SLOTS];
  private final int[] recordSlots = new int[SLOTS];
  private int end;

  public Places() {
    Arrays.fill(numbers, NONE);
  }

  /** Gives a place to a slot that has none. */
  public void put(int slot, P page, int recordSlot) {
    int number = pages.lastIndexOf(page);
    if (number < 0) {
      number = pages.size();
      pages.add(page);
    }
    numbers[slot] = number;
    recordSlots[slot] = recordSlot;
    end = Math.max(end, slot + 1);
  }

  /** Returns null for a slot without a place. */
  public @Nullable P page(int slot) {
    return numbers[slot] == NONE ? null : pages.get(numbers[slot]);
  }

  public int recordSlot(int slot) {
    return recordSlots[slot];
  }

  /** Returns the slot after the last one with a place. */
  public int end() {
    return end;
  }

  /** Returns the pages in the order of their numbers in the encoding. */
  public List<P> pages() {
    return pages;
  }

  public byte[] encode() {
    Bits out = new Bits(new BitSet());
    int[] next = new int[pages.size()];
    int previous = NONE;
    for (int slot = 0; slot < end; slot++) {
      int number = numbers[slot];
      out.write(number - previous);
      previous = number;
      if (number != NONE) {
        out.write(recordSlots[slot] - next[number]);
        next[number] = recordSlots[slot] + 1;
      }
    }
    return out.bits.toByteArray();
  }

  public static <P> Places<P> decode(List<P> pages, byte[] encoded) {
    Places<P> places = new Places<>();
    places.pages.addAll(pages);
    Bits in = new Bits(BitSet.valueOf(encoded));
    int[] next = new int[pages.size()];
    int number = NONE;
    for (; in.hasNext(); places.end++) {
      number += in.read();
      places.numbers[places.end] = number;
      if (number != NONE) {
        next[number] += in.read();
        places.recordSlots[places.end] = next[number]++;
      }
    }
    return places;
  }

  private static final class Bits {
    private final BitSet bits;
    private int at;

    Bits(BitSet bits) {
      this.bits = bits;
    }

    void write(int value) {
      int code = CodedOutputStream.encodeZigZag32(value) + 1;
      int highest = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(code);
      at += highest;
      for (int bit = highest; bit >= 0; bit--) {
        bits.set(at++, ((code >>> bit) & 1) != 0);
      }
    }

    boolean hasNext() {
      return at < bits.length();
    }

    int read() {
      int highest = bits.nextSetBit(at) - at;
      at += highest;
      int code = 0;
      for (int bit = highest; bit >= 0; bit--) {
        code = (code << 1) | (bits.get(at++) ? 1 : 0);
      }
      return CodedInputStream.decodeZigZag32(code - 1);
    }
  }
}
