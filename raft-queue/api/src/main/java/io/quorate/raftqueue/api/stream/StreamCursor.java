package io.quorate.raftqueue.api.stream;

/**
 * Where a reader is in a stream. It is valid at every replica.
 *
 * @param offset the next record that the reader wants
 * @param timeMs blocks that are older are passed over; 0 once a block was found
 * @param hint lets {@code Streams.read} find the offset without a search; only it knows the
 *     meaning. {@link #NO_HINT} in a cursor that does not come from a read
 */
public record StreamCursor(long offset, long timeMs, long hint) {
  public static final long NO_HINT = -1;

  public static StreamCursor atOffset(long offset) {
    return new StreamCursor(offset, 0, NO_HINT);
  }

  public static StreamCursor atTime(long timeMs) {
    return new StreamCursor(0, timeMs, NO_HINT);
  }
}
