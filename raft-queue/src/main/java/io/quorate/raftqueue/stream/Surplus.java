package io.quorate.raftqueue.stream;

/**
 * What the limits of a stream do not let stay of its first segment.
 *
 * @param bytes by how much the stream exceeds its size
 * @param upToMs blocks up to this time are too old
 */
public record Surplus(Segment segment, long bytes, long upToMs) {
  /**
   * A segment in two parts that meet between two blocks.
   *
   * @param head is empty if the first block has to stay
   */
  public record Split(Segment head, Segment rest) {}

  /** Its part of the segment, from 0 to 1, if the blocks are alike and came at an even pace. */
  public double share() {
    long spanMs = Math.max(1, segment.lastTimeMs() - segment.firstTimeMs());
    double byAge =
        upToMs < segment.firstTimeMs() ? 0 : (double) (upToMs - segment.firstTimeMs() + 1) / spanMs;
    return Math.min(1, Math.max(byAge, (double) bytes / segment.bytes()));
  }

  /** Whether these first blocks of the segment may go. The last block goes only with its file. */
  public boolean covers(Segment head) {
    return head.firstOffset() == segment.firstOffset()
        && head.bytes() < segment.bytes()
        && (head.bytes() <= bytes || head.lastTimeMs() <= upToMs);
  }
}
