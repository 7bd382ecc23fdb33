package io.quorate.raftqueue.cluster.health;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tells whether a number of bytes keeps growing, and how fast. A rise lasts while the number
 * reaches new peaks, so neither a single step nor a wobble counts. For one thread.
 *
 * @param <T> the details of a measurement
 */
final class Growth<T> {

  /** A rise ends after this time without a new peak. */
  private static final long MAX_PAUSE_MS = 45_000;

  /** A step that exceeds the whole rise by this factor begins a new rise. */
  private static final int MAX_STEP_FACTOR = 20;

  private static final long MIN_RISE_MS = 6_000;
  private static final long MIN_RISE_BYTES = 4 << 20;
  private static final long RATE_WINDOW_MS = 60_000;
  private static final long POINT_INTERVAL_MS = 15_000;

  private record Point<T>(long timeMs, long bytes, T details) {}

  /** A few measurements of this rise within the window, the oldest first. */
  private final Deque<Point<T>> points = new ArrayDeque<>();

  private long startBytes;
  private long lastBytes;
  private long lastMs;
  private long largestStep;
  private long peakBytes;
  private long peakMs;

  /** A new peak must be this much higher, or messages in flight would prolong a rise. */
  private long peakMargin;

  void add(long timeMs, long bytes, T details) {
    // The time of a trickle must not lower the rate of a flood that follows it.
    long risen = lastBytes - startBytes;
    boolean hasJumped = risen > 0 && bytes - lastBytes > MAX_STEP_FACTOR * risen;
    largestStep = Math.max(largestStep, bytes - lastBytes);
    lastBytes = bytes;
    lastMs = timeMs;
    boolean hasLostHalf = bytes - startBytes <= (peakBytes - startBytes) / 2;
    if (points.isEmpty() || hasJumped || hasLostHalf || timeMs - peakMs > MAX_PAUSE_MS) {
      restart();
    }
    if (points.isEmpty() || timeMs - points.getLast().timeMs() >= POINT_INTERVAL_MS) {
      points.add(new Point<>(timeMs, bytes, details));
    }
    points.removeIf(point -> timeMs - point.timeMs() > RATE_WINDOW_MS);
    if (bytes - peakBytes > peakMargin) {
      peakMs = timeMs;
      peakMargin = toRate(bytes - points.getFirst().bytes()) / 2;
    }
    peakBytes = Math.max(peakBytes, bytes);
  }

  private void restart() {
    points.clear();
    startBytes = lastBytes;
    peakBytes = lastBytes;
    peakMs = lastMs;
    peakMargin = 0;
    largestStep = 0;
  }

  /** What the present rise has added apart from its largest step; 0 while that proves nothing. */
  long risenBytes() {
    long bytes = lastBytes - startBytes - largestStep;
    return bytes >= MIN_RISE_BYTES && windowMs() >= MIN_RISE_MS ? bytes : 0;
  }

  /** The rate of the present rise in about the last minute; 0 without a rise. */
  long bytesPerSecond() {
    return risenBytes() == 0 ? 0 : toRate(lastBytes - points.getFirst().bytes());
  }

  /** The measurement from which the rate is counted. */
  T baseline() {
    return points.getFirst().details();
  }

  /** Converts the bytes that were added since the {@link #baseline} to bytes per second. */
  long toRate(long addedBytes) {
    return (long) (Math.max(0, addedBytes) * 1000.0 / Math.max(1, windowMs()));
  }

  private long windowMs() {
    return lastMs - points.getFirst().timeMs();
  }
}
