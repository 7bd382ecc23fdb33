package io.quorate.raftqueue.api.stats;

import java.util.List;

/**
 * How long messages are in a queue. It is known from level 2 on.
 *
 * @param oldestAtMs when the oldest message has come, in milliseconds since 1970; 0 without one
 * @param oldestMs its age
 * @param counts the messages that were acked since the leader began to lead, by their time in the
 *     queue: up to each of {@link #BOUNDS_MS}, and beyond the last. Empty before the first ack
 * @param sumMs of all these times
 */
public record QueueAges(long oldestAtMs, long oldestMs, List<Long> counts, long sumMs) {
  public static final QueueAges NONE = new QueueAges(0, 0, List.of(), 0);

  /** Nodes exchange the counts by their places in this list. */
  public static final List<Long> BOUNDS_MS =
      List.of(
          100L,
          250L,
          1_000L,
          2_500L,
          10_000L,
          30_000L,
          60_000L,
          300_000L,
          900_000L,
          3_600_000L,
          21_600_000L,
          86_400_000L);

  /** The place of a time in {@link #counts}. */
  public static int bucketOf(long ms) {
    int bucket = 0;
    while (bucket < BOUNDS_MS.size() && ms > BOUNDS_MS.get(bucket)) {
      bucket++;
    }
    return bucket;
  }

  public boolean hasOldest() {
    return oldestAtMs != 0;
  }
}
