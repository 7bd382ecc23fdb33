package io.quorate.raftqueue.queue;

/** How many messages have each key, in about 32 bytes for each key. It never counts the key 0. */
public final class KeyCounts {
  private static final int MIN_SLOTS = 8;

  /** A table with linear probing; 0 is a free slot. */
  private long[] keys = new long[MIN_SLOTS];

  private int[] counts = new int[MIN_SLOTS];
  private int size;
  private long total;

  /** How many different keys the messages have. */
  public int size() {
    return size;
  }

  /** How many messages have a key. */
  public long total() {
    return total;
  }

  public int of(long key) {
    return counts[slotOf(key)];
  }

  public void add(long key) {
    if (key == 0) {
      return;
    }
    int slot = slotOf(key);
    keys[slot] = key;
    total++;
    if (counts[slot]++ == 0 && ++size > keys.length / 4 * 3) {
      resize(2 * keys.length);
    }
  }

  /** It does nothing if no message has the key. */
  public void remove(long key) {
    int slot = slotOf(key);
    if (counts[slot] == 0) {
      return;
    }
    total--;
    if (--counts[slot] == 0) {
      free(slot);
      if (--size < keys.length / 8 && keys.length > MIN_SLOTS) {
        resize(keys.length / 2);
      }
    }
  }

  /** Returns the slot of a key, or the free one that it would take. */
  private int slotOf(long key) {
    int slot = (int) ((key * 0x9e3779b97f4a7c15L) >>> 32) & (keys.length - 1);
    while (keys[slot] != key && keys[slot] != 0) {
      slot = (slot + 1) & (keys.length - 1);
    }
    return slot;
  }

  /** The keys behind a free slot are stored again, because a search would end before them. */
  private void free(int slot) {
    keys[slot] = 0;
    int mask = keys.length - 1;
    for (int at = (slot + 1) & mask; keys[at] != 0; at = (at + 1) & mask) {
      long key = keys[at];
      int count = counts[at];
      keys[at] = 0;
      counts[at] = 0;
      store(key, count);
    }
  }

  private void resize(int slots) {
    long[] formerKeys = keys;
    int[] formerCounts = counts;
    keys = new long[slots];
    counts = new int[slots];
    for (int at = 0; at < formerKeys.length; at++) {
      if (formerKeys[at] != 0) {
        store(formerKeys[at], formerCounts[at]);
      }
    }
  }

  private void store(long key, int count) {
    int slot = slotOf(key);
    keys[slot] = key;
    counts[slot] = count;
  }
}
