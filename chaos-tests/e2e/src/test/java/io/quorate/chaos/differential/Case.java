package io.quorate.chaos.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;

/** The steps that both brokers get. A seed, a kind and a number always give the same case. */
final class Case {

  /** Asks one broker. The reply has the fields that are compared, always with {@link #OUTCOME}. */
  interface Action {
    Map<String, String> run(Session session) throws Exception;
  }

  /**
   * @param text says what the step does, for reports and for the rules of a {@link Difference}
   */
  record Step(String text, Action action) {}

  /** The field that says whether a step has succeeded: a reply method, an error, or a status. */
  static final String OUTCOME = "outcome";

  final String kind;
  final int number;
  final Random random;
  final List<Step> steps = new ArrayList<>();
  final List<Action> cleanUps = new ArrayList<>();

  Case(long seed, Kind kind, int number) {
    this.kind = kind.name();
    this.number = number;
    // Random alone would begin alike for neighbouring seeds.
    this.random =
        new Random(
            new SplittableRandom((seed * 31 + kind.name().hashCode()) * 1_000_003 + number)
                .nextLong());
    kind.generator().accept(this);
  }

  /** A name that no other case has. */
  String name(String suffix) {
    return kind + number + "." + suffix;
  }

  void step(String text, Action action) {
    steps.add(new Step(text, action));
  }

  /** Runs after the case, however it has ended. The reply is not compared. */
  void cleanUp(Action action) {
    cleanUps.add(action);
  }

  boolean isChosen(int percent) {
    return random.nextInt(100) < percent;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @SafeVarargs
  final <T> T oneOf(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  @Override
  public String toString() {
    return kind + " " + number;
  }
}
