package io.quorate.raftqueue.queue.storage;

import io.quorate.raftqueue.api.message.LargeBodies;

/** Decides whether a parsed message refers to the array that it was read from, or is copied. */
public final class ArraySharing {

  private static final int LARGE_BYTES = LargeBodies.PART_BYTES;

  private ArraySharing() {}

  /** A part keeps its whole array in memory, so it has to be large, and to fill most of it. */
  public static boolean isWorthwhile(int partBytes, int arrayBytes) {
    return partBytes >= LARGE_BYTES && partBytes > arrayBytes / 4 * 3;
  }
}
