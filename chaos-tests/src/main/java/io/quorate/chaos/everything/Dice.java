package io.quorate.chaos.everything;

import java.util.List;
import java.util.SplittableRandom;

/** The random choices of one scenario. */
final class Dice {
  private final SplittableRandom random;

  Dice(long seed) {
    random = new SplittableRandom(seed);
  }

  boolean isWithin(int percent) {
    return below(100) < percent;
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  <T> T oneOf(List<T> values) {
    return values.get(below(values.size()));
  }

  int number(int... values) {
    return values[below(values.length)];
  }

  String text(String... values) {
    return values[below(values.length)];
  }
}
