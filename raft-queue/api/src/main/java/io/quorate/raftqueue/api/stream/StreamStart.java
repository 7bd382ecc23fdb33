package io.quorate.raftqueue.api.stream;

/**
 * Where a client wants to begin in a stream: an offset specification.
 *
 * @param value an offset, or milliseconds since 1970; else 0
 */
public record StreamStart(Kind kind, long value) {
  public enum Kind {
    FIRST,
    /** The last block. */
    LAST,
    /** The first record that is not in the stream yet. */
    NEXT,
    /** A reader beyond the end waits until the stream has this offset. */
    OFFSET,
    /** The first block that is not older; without one as {@link #NEXT}. */
    TIME
  }

  public static final StreamStart FIRST = new StreamStart(Kind.FIRST, 0);
  public static final StreamStart LAST = new StreamStart(Kind.LAST, 0);
  public static final StreamStart NEXT = new StreamStart(Kind.NEXT, 0);

  public static StreamStart atOffset(long offset) {
    return new StreamStart(Kind.OFFSET, offset);
  }

  public static StreamStart atTime(long timeMs) {
    return new StreamStart(Kind.TIME, timeMs);
  }
}
