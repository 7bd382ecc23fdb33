package io.quorate.admin.http;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Figures over time: every 5 s for the last 10 minutes, every minute for 2 hours, every 10 minutes
 * for a day. What lies between two samples is on the line between them. A figure that a sample
 * lacks is unknown, from the sample before it until the next one that has it. Thread-safe.
 */
final class Series {

  /** Seconds between two samples. */
  static final int STEP = 5;

  private static final int[] STEPS = {STEP, 60, 600};

  /** One more than the time needs, since both ends count. */
  private static final int[] SIZES = {121, 121, 145};

  private static final long DAY = 86_400;

  private static final long UNKNOWN = Long.MIN_VALUE;

  /**
   * The latest known value of a figure.
   *
   * @param perSecond its change since the known value before; 0 for the first one
   */
  private record Known(long second, long value, double perSecond) {}

  /** By figure: a ring for each of the steps. */
  private final Map<String, long[][]> rings = new HashMap<>();

  private final Map<String, Known> latest = new HashMap<>();
  private long first;
  private long last;

  /**
   * Adds a sample.
   *
   * @param second a multiple of {@link #STEP}, since 1970
   */
  synchronized void add(long second, Map<String, Long> figures) {
    if (second == last) {
      return;
    }
    boolean isFirst = second < last || second - last > DAY; // the clock may have been set back
    long from = isFirst ? second : last + STEP;
    if (isFirst) {
      first = second;
      latest.clear();
    }
    figures.keySet().forEach(name -> rings.computeIfAbsent(name, key -> newRing()));
    rings.forEach(
        (name, ring) -> {
          long before = latestValue(name);
          long value = figures.getOrDefault(name, UNKNOWN);
          for (long at = from; at <= second; at += STEP) {
            long sample = between(before, value, at - from + STEP, second - from + STEP);
            for (int i = 0; i < STEPS.length; i++) {
              if (isFirst || at % STEPS[i] == 0) {
                ring[i][index(i, at)] = sample;
              }
            }
          }
        });
    figures.forEach((name, value) -> latest.put(name, next(latest.get(name), second, value)));
    last = second;
  }

  /** The change during a gap is spread over the gap, so that the rate has no spike at its end. */
  private static Known next(@Nullable Known before, long second, long value) {
    return new Known(
        second,
        value,
        before == null ? 0 : (double) (value - before.value()) / (second - before.second()));
  }

  /** In the latest sample. */
  private long latestValue(String name) {
    Known known = latest.get(name);
    return known == null || known.second() != last ? UNKNOWN : known.value();
  }

  private static long[][] newRing() {
    long[][] ring = {new long[SIZES[0]], new long[SIZES[1]], new long[SIZES[2]]};
    Stream.of(ring).forEach(samples -> Arrays.fill(samples, UNKNOWN));
    return ring;
  }

  private static int index(int i, long second) {
    return (int) (second / STEPS[i] % SIZES[i]);
  }

  private static long between(long from, long to, long part, long whole) {
    if (part == whole) {
      return to;
    }
    return from == UNKNOWN || to == UNKNOWN
        ? UNKNOWN
        : from + Math.round((to - from) * ((double) part / whole));
  }

  /** The time of the latest sample; 0 without one. */
  synchronized long last() {
    return last;
  }

  /** The value at a time; null without one. */
  synchronized @Nullable Long at(String name, long second) {
    long[][] ring = rings.get(name);
    if (ring == null || second < first || second > last) {
      return null;
    }
    for (int i = 0; i < STEPS.length; i++) {
      long start = second - second % STEPS[i];
      long end = start + STEPS[i];
      if (start > last - (long) STEPS[i] * SIZES[i]) {
        long value = ring[i][index(i, start)];
        if (start != second) {
          long next = end > last ? latestValue(name) : ring[i][index(i, end)];
          value = between(value, next, second - start, Math.min(end, last) - start);
        }
        return value == UNKNOWN ? null : value;
      }
    }
    return null;
  }

  /**
   * The change per second between the last two samples that have the figure. It is 0 until there
   * are two, as in RabbitMQ, and null if the latest sample has lost the figure.
   */
  synchronized @Nullable Double perSecond(String name) {
    Known known = latest.get(name);
    if (known == null) {
      return 0.0;
    }
    return known.second() == last ? known.perSecond() : null;
  }
}
