package io.quorate.raftqueue.queue.leader.messages;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The ready messages of one {@link Lane}: by priority, the highest first, and then by position.
 *
 * <p>An <em>entry</em> is a number with the priority and the position of a message, which sorts in
 * that order. A <em>word</em> stands for eight neighbouring entries and has a bit for each, so a
 * message takes from one to eight bytes. The words lie in blocks, so no change moves many of them.
 */
final class ReadyPositions {
  private static final int POSITION_BITS = 48;

  /** The values of the column for priorities are closer to 0 than this. */
  private static final long ABOVE_PRIORITIES = 512;

  private static final int MAX_BLOCK_WORDS = 512;
  private static final long BITS = 0xff;

  private static final class Block {
    long[] words = new long[2];
    int size;

    /** Returns the index of the first word that is not before this one, whatever its bits. */
    int find(long word) {
      // No stored word is without bits, so the search never finds its argument.
      return -Arrays.binarySearch(words, 0, size, word & ~BITS) - 1;
    }

    boolean has(int index, long word) {
      return index < size && (words[index] | BITS) == (word | BITS);
    }

    void insert(int index, long word) {
      if (size == words.length) {
        words = Arrays.copyOf(words, Math.min(MAX_BLOCK_WORDS, size + size / 2 + 1));
      }
      System.arraycopy(words, index, words, index + 1, size++ - index);
      words[index] = word;
    }

    void delete(int index) {
      System.arraycopy(words, index + 1, words, index, --size - index);
      if (size > 0 && size < words.length / 4) {
        words = Arrays.copyOf(words, 2 * size);
      }
    }

    /** Gives up the words from an index on. */
    Block cut(int index) {
      Block rest = new Block();
      rest.words = Arrays.copyOfRange(words, index, size);
      rest.size = size - index;
      size = index;
      return rest;
    }
  }

  /** It is empty only if there are no later blocks. */
  private Block first = new Block();

  /** By the least word that each may have, without its bits. Null while one block is enough. */
  private @Nullable TreeMap<Long, Block> later;

  private int count;

  static long entry(long priority, long position) {
    return ((ABOVE_PRIORITIES - priority) << POSITION_BITS) | position;
  }

  static long position(long entry) {
    return entry & ((1L << POSITION_BITS) - 1);
  }

  /** A lower rank is a higher priority. */
  static int rank(long entry) {
    return (int) (entry >>> POSITION_BITS);
  }

  private static long wordOf(long entry) {
    return ((entry >>> 3) << 8) | (1L << (entry & 7));
  }

  private static long firstEntryOf(long word) {
    return ((word >>> 8) << 3) | Long.numberOfTrailingZeros(word);
  }

  int count() {
    return count;
  }

  /** Returns the first entry, or -1. */
  long first() {
    return count == 0 ? -1 : firstEntryOf(first.words[0]);
  }

  /** Returns the last entry, if there is one. */
  long last() {
    Block block = later == null ? first : later.lastEntry().getValue();
    long word = block.words[block.size - 1];
    return firstEntryOf((word & ~BITS) | Long.highestOneBit(word & BITS));
  }

  /** Returns the first entry from this one on, or -1. */
  long firstFrom(long entry) {
    long word = wordOf(entry);
    Block block = blockOf(word);
    int index = block.find(word);
    if (block.has(index, word)) {
      long rest = block.words[index++] & -(word & BITS);
      if ((rest & BITS) != 0) {
        return firstEntryOf(rest);
      }
    }
    if (index < block.size) {
      return firstEntryOf(block.words[index]);
    }
    Map.Entry<Long, Block> next = later == null ? null : later.higherEntry(word);
    return next == null ? -1 : firstEntryOf(next.getValue().words[0]);
  }

  /** Returns the lowest position of any priority, or {@code Long.MAX_VALUE}. */
  long oldest() {
    long oldest = Long.MAX_VALUE;
    for (long at = first(); at >= 0; at = firstFrom((rank(at) + 1L) << POSITION_BITS)) {
      oldest = Math.min(oldest, position(at));
    }
    return oldest;
  }

  private Block blockOf(long word) {
    Map.Entry<Long, Block> found = later == null ? null : later.floorEntry(word);
    return found == null ? first : found.getValue();
  }

  void add(long entry) {
    long word = wordOf(entry);
    Block block = blockOf(word);
    int index = block.find(word);
    if (block.has(index, word)) {
      count += Long.bitCount(word & ~block.words[index]);
      block.words[index] |= word;
    } else if (block.size < MAX_BLOCK_WORDS) {
      block.insert(index, word);
      count++;
    } else {
      // Messages that come in their order leave the blocks nearly full.
      Block rest = block.cut(index == block.size ? index - 1 : block.size / 2);
      later = later == null ? new TreeMap<>() : later;
      later.put(rest.words[0] & ~BITS, rest);
      add(entry);
    }
  }

  void remove(long entry) {
    long word = wordOf(entry);
    Block block = blockOf(word);
    int index = block.find(word);
    if (!block.has(index, word) || (block.words[index] & word & BITS) == 0) {
      return;
    }
    count--;
    block.words[index] &= ~(word & BITS);
    if ((block.words[index] & BITS) == 0) {
      block.delete(index);
    }
    if (block.size == 0 && later != null) {
      if (block == first) {
        first = later.pollFirstEntry().getValue();
      } else {
        later.remove(later.floorKey(word));
      }
      later = later.isEmpty() ? null : later;
    }
  }
}
