package io.quorate.raftqueue.api.stream;

/**
 * Figures of a stream at its leader. Times are in milliseconds since 1970, and 0 if it is empty.
 *
 * @param firstOffset of its oldest record; {@code nextOffset} if it is empty
 * @param nextOffset that its next record is going to get
 * @param lastBlockOffset the first offset of its last block; {@code nextOffset} if it is empty
 * @param bytes of its segments
 * @param firstTimeMs when its oldest segment began
 */
public record StreamStats(
    long firstOffset,
    long nextOffset,
    long lastBlockOffset,
    long bytes,
    int segments,
    long firstTimeMs,
    long lastTimeMs) {

  public long records() {
    return nextOffset - firstOffset;
  }

  /** How many of its records come after a stored offset; -1 is before the first. */
  public long lag(long storedOffset) {
    return storedOffset < -1 || storedOffset >= nextOffset
        ? 0
        : nextOffset - Math.max(firstOffset, storedOffset + 1);
  }
}
