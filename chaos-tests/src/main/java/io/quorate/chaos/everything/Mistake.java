package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Verb;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** A way to lose the messages of a queue without asking for that. */
enum Mistake {
  DELIVERY_LIMIT,
  UNBOUND_LETTERS,
  REFUSED_LETTERS,
  CYCLING_LETTERS,
  LOWERED_TIME_TO_LIVE,
  LOWERED_LENGTH,
  DELETED_MESSAGES,
  UNBOUND_SHOVEL;

  private static final String UNBOUND = Action.EXCHANGE + "-unbound";
  private static final String FULL = "full";
  private static final String EXCHANGE_KEY = "x-dead-letter-exchange";
  private static final String ROUTING_KEY = "x-dead-letter-routing-key";
  private static final Action SHORT_WAIT = Action.of(Verb.WAIT, "", "ms", 300);

  /** What the names of its queues begin with. */
  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** What has to happen before the queue gets its messages. */
  List<Action> prepare(String queue, Dice dice) {
    Action plain = Action.of(Verb.DECLARE, queue, "x-queue-type", dice.text("classic", "quorum"));
    Action unbound = Action.of(Verb.DECLARE_EXCHANGE, UNBOUND, "type", "fanout");
    return switch (this) {
      case DELIVERY_LIMIT -> List.of(plain.with("x-delivery-limit", dice.below(2)));
      case UNBOUND_LETTERS ->
          List.of(
              unbound, plain.with(EXCHANGE_KEY, dice.text(UNBOUND, Action.EXCHANGE + "-missing")));
      case REFUSED_LETTERS ->
          List.of(
              Action.of(Verb.DECLARE, FULL, "x-max-length", 0, "x-overflow", "reject-publish"),
              plain.with(EXCHANGE_KEY, "", ROUTING_KEY, FULL));
      case CYCLING_LETTERS ->
          List.of(plain.with(EXCHANGE_KEY, "", ROUTING_KEY, queue, "x-message-ttl", 20));
      case LOWERED_TIME_TO_LIVE ->
          List.of(plain, policy(queue, "message-ttl", SettingsGenerator.HOUR_MS));
      case LOWERED_LENGTH, DELETED_MESSAGES -> List.of(plain);
      case UNBOUND_SHOVEL -> List.of(unbound, plain);
    };
  }

  /** What removes the messages. */
  List<Action> commit(String queue, Dice dice) {
    return switch (this) {
      case DELIVERY_LIMIT -> List.of(take(queue, "requeue"));
      case UNBOUND_LETTERS, REFUSED_LETTERS -> List.of(take(queue, "reject"));
      case CYCLING_LETTERS -> List.of(SHORT_WAIT);
      case LOWERED_TIME_TO_LIVE -> List.of(policy(queue, "message-ttl", 20), SHORT_WAIT);
      case LOWERED_LENGTH ->
          List.of(policy(queue, dice.text("max-length", "max-length-bytes"), 1), SHORT_WAIT);
      case DELETED_MESSAGES ->
          List.of(Action.of(Verb.REPAIR_DELETE, queue, dice.text("all", "some"), true));
      case UNBOUND_SHOVEL ->
          List.of(
              Action.of(Verb.SHOVEL, queue, "to", UNBOUND, "prefetch", 10, "end", "never"),
              Action.of(Verb.WAIT, "", "ms", 1_500),
              Action.of(Verb.DELETE_SHOVEL, queue));
    };
  }

  private static Action policy(String queue, String key, int value) {
    return Action.of(
        Verb.SET_POLICY,
        queue,
        "pattern",
        "^" + queue + "$",
        "priority",
        1,
        "definition",
        Map.of(key, value));
  }

  private static Action take(String queue, String answer) {
    return Action.of(Verb.TAKE, queue, "answer", answer, "count", 1_000, "ms", 500, "prefetch", 50);
  }
}
