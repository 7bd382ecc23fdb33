package io.quorate.raftqueue.api.catalog;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which of the values that a queue's argument and its policies give to one setting applies, and by
 * which rule each other one has lost.
 *
 * @param winner null if nothing sets it
 */
public record SettingChoice(@Nullable Given winner, List<Loss> losses) {

  public enum Source {
    ARGUMENT,
    POLICY,
    OPERATOR_POLICY
  }

  public enum Rule {
    /** The winner has the lower limit. */
    LOWER,
    /** The winner's source comes first in all queues. */
    FIRST,
    /** The winner's source comes first in queues of this type. */
    FIRST_IN_TYPE,
    /** The winner turns a feature off, which each source may do. */
    OFF
  }

  public record Given(Source source, Object value) {}

  /** The winner can lose to a third value in its turn. */
  public record Loss(Given loser, Given winner, Rule rule) {}

  static final SettingChoice NONE = new SettingChoice(null, List.of());

  static SettingChoice of(Source source, @Nullable Object value) {
    return value == null ? NONE : new SettingChoice(new Given(source, value), List.of());
  }

  public @Nullable Object value() {
    return winner == null ? null : winner.value();
  }

  /** Returns this choice with the other one as a loser, or the other one if this has no value. */
  SettingChoice over(SettingChoice other, Rule rule) {
    Given loser = other.winner;
    if (winner == null || loser == null) {
      return winner == null ? other : this;
    }
    List<Loss> latest = List.of(new Loss(loser, winner, rule));
    return new SettingChoice(
        winner, Stream.of(latest, losses, other.losses).flatMap(List::stream).toList());
  }
}
