package io.quorate.chaos.everything;

import java.util.EnumSet;
import java.util.Set;

/**
 * What a scenario can use. Each scenario draws only a few features: with all of them at once, some
 * rule would excuse every loss.
 */
enum Feature {
  // settings of queues
  TIME_TO_LIVE(25),
  EXPIRY(10),
  LENGTH(35),
  BYTES(8),
  REFUSAL(35),
  DEAD_LETTERS(50),
  DELIVERY_LIMIT(20),
  CONSUMER_TIMEOUT(15),
  DELAYED_RETRY(10),
  DELIVERY_RATE(8),
  UNACKED_LIMIT(8),
  TENANTS(20),
  DEDUPLICATION(28),
  TRANSFORMATION(8),
  PRIORITIES(10),
  GROUPS(8),
  SINGLE_CONSUMER(8),
  LAST_VALUE(4),
  KEYS_WITHOUT_EFFECT(10),

  // topologies
  EXCHANGES(40),
  RETRY_LOOP(20),
  DELAY_QUEUE(12),
  STREAM(10),
  TEMPORARY_QUEUE(10),
  FEDERATION(5),

  // what clients and operators do
  POLICIES(65),
  DELAYS(10),
  TRANSACTIONS(10),
  REQUEUES(30),
  REMOVALS(15),
  PAUSES(15),
  REPAIRS(25),
  MESSAGE_MOVES(25),
  SHARD_MOVES(25),
  SHOVELS(20),
  RIGHTS(10),
  QUOTA(8),
  MISTAKES(20),

  // only in themes
  FULL_SINK(0),
  WAITING_LETTERS(0),
  AUTO_DELETE_SOURCE(0),
  RENEWED_EXCHANGE(0),

  // only in a cluster with a trash
  RESTORES(0),

  // only from level 5 on
  LARGE_BODY(0);

  private final int percent;

  Feature(int percent) {
    this.percent = percent;
  }

  /** Features that act on each other, and that chance seldom draws without one that excuses all. */
  private static Set<Feature> theme(Dice dice) {
    return switch (dice.below(8)) {
      case 0 -> EnumSet.of(FULL_SINK, WAITING_LETTERS, DELAY_QUEUE);
      case 1 -> EnumSet.of(FULL_SINK, WAITING_LETTERS, DEAD_LETTERS, TIME_TO_LIVE, POLICIES);
      case 2 -> EnumSet.of(FULL_SINK, WAITING_LETTERS, DEAD_LETTERS, TIME_TO_LIVE, REMOVALS);
      case 3 -> EnumSet.of(FULL_SINK, SHOVELS, LENGTH);
      case 4 -> EnumSet.of(FULL_SINK, SHOVELS, AUTO_DELETE_SOURCE);
      case 5 -> EnumSet.of(FULL_SINK, MESSAGE_MOVES, EXPIRY);
      case 6 -> EnumSet.of(TIME_TO_LIVE, POLICIES);
      default -> EnumSet.of(EXCHANGES, DEDUPLICATION, RENEWED_EXCHANGE);
    };
  }

  /** It has no limit, at which a restore would wait, and only the operator deletes a queue. */
  static Set<Feature> drawWithRestores(Dice dice) {
    Set<Feature> drawn =
        EnumSet.of(
            TIME_TO_LIVE,
            DEAD_LETTERS,
            DELAYED_RETRY,
            TRANSFORMATION,
            PRIORITIES,
            TENANTS,
            GROUPS,
            SINGLE_CONSUMER,
            EXCHANGES,
            POLICIES,
            DELAYS,
            TRANSACTIONS,
            REQUEUES,
            PAUSES,
            SHARD_MOVES);
    drawn.removeIf(feature -> !dice.isWithin(feature.percent));
    drawn.add(RESTORES);
    return drawn;
  }

  /** It has nothing that refuses a large body by design, such as a stream or a transaction. */
  static Set<Feature> drawWithLargeBody(Dice dice) {
    Set<Feature> drawn =
        EnumSet.of(
            TIME_TO_LIVE,
            DEAD_LETTERS,
            DELAYED_RETRY,
            PRIORITIES,
            TENANTS,
            EXCHANGES,
            DELAYS,
            REQUEUES,
            REMOVALS,
            PAUSES,
            REPAIRS,
            MESSAGE_MOVES,
            SHARD_MOVES,
            SHOVELS);
    drawn.removeIf(feature -> !dice.isWithin(20 + feature.percent));
    drawn.add(LARGE_BODY);
    return drawn;
  }

  static Set<Feature> draw(Dice dice) {
    if (dice.isWithin(20)) {
      return theme(dice);
    }
    Set<Feature> drawn = EnumSet.complementOf(EnumSet.of(RESTORES, LARGE_BODY));
    drawn.removeIf(feature -> !dice.isWithin(feature.percent));
    if (drawn.contains(RETRY_LOOP) && dice.isWithin(75)) {
      // With these, the rule against cycles or a key can end any message of a loop.
      drawn.removeAll(
          EnumSet.of(
              TIME_TO_LIVE, EXPIRY, LENGTH, BYTES, DELIVERY_LIMIT, DEDUPLICATION, LAST_VALUE));
    }
    return drawn;
  }
}
