package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Narrows the scenarios of the {@link Generator} to what RabbitMQ has. */
final class RabbitMqScenarios {
  /** The time to live of the delay queue: its messages still wait when a migration ends. */
  static final int DELAY_MS = 8_000;

  private static final int DELAY_QUEUE_EXPIRES_MS = DELAY_MS + 3_000;

  /** Without this factor, queues would expire before their migration has begun. */
  private static final int EXPIRY_FACTOR = 20;

  private static final Set<Feature> FEATURES =
      EnumSet.of(
          Feature.TIME_TO_LIVE,
          Feature.EXPIRY,
          Feature.LENGTH,
          Feature.BYTES,
          Feature.REFUSAL,
          Feature.DEAD_LETTERS,
          Feature.DELIVERY_LIMIT,
          Feature.PRIORITIES,
          Feature.SINGLE_CONSUMER,
          Feature.KEYS_WITHOUT_EFFECT,
          Feature.EXCHANGES,
          Feature.RETRY_LOOP,
          Feature.DELAY_QUEUE,
          Feature.TEMPORARY_QUEUE,
          Feature.FEDERATION,
          Feature.POLICIES,
          Feature.TRANSACTIONS,
          Feature.REQUEUES,
          Feature.REMOVALS,
          Feature.SHOVELS);

  /** The two brokers treat these features differently. */
  private static final List<Set<Feature>> THEMES =
      List.of(
          Set.of(Feature.DELAY_QUEUE),
          Set.of(Feature.BYTES),
          Set.of(Feature.DELIVERY_LIMIT),
          Set.of(Feature.POLICIES, Feature.LENGTH, Feature.DELIVERY_LIMIT),
          Set.of(Feature.EXCHANGES, Feature.TEMPORARY_QUEUE));

  private static final String COMMON_KEYS =
      "queue-type|message-ttl|expires|max-length.*|overflow|dead-letter-(exchange|routing-key)|single-active-consumer|alternate-exchange|federation-.*";
  private static final String CLASSIC_KEYS = "|max-priority|queue-mode";
  private static final String QUORUM_KEYS = "|delivery-limit|dead-letter-strategy";

  private static final String OPERATOR_KEYS_OF_3_10 = "message-ttl|expires|max-length.*";

  /** RabbitMQ refuses a policy without keys. */
  private static final Map<String, Object> UNREACHED_LIMIT = Map.of("max-length", 1_000_000);

  private RabbitMqScenarios() {}

  static Scenario draw(long seed, RabbitMqSource source) {
    Scenario drawn = Generator.draw(seed, RabbitMqScenarios::features);
    List<Action> setup = new ArrayList<>();
    List<Action> actions = new ArrayList<>();
    drawn.setup().forEach(action -> setup.add(adapt(action, source)));
    for (Action action : drawn.actions()) {
      switch (action.verb()) {
        // A migration reads these when it starts.
        case SET_POLICY, DELETE_POLICY -> setup.add(adapt(action, source));
        case SHOVEL -> {
          if (setup.stream().noneMatch(other -> other.verb() == Verb.SHOVEL)) {
            setup.add(action.with("end", "never", "isOfRelease3", source.isRelease3()));
          }
        }
        case ADD_VHOST,
            DELETE_VHOST,
            PERMIT,
            DECLARE_TEMPORARY,
            REPAIR_DELETE,
            DELETE_SHOVEL,
            RESTART_SHOVEL -> {}
        default -> actions.add(adapt(action, source));
      }
    }
    return new Scenario(seed, setup, actions);
  }

  private static Set<Feature> features(Dice dice) {
    Set<Feature> drawn = EnumSet.copyOf(FEATURES);
    drawn.retainAll(dice.isWithin(25) ? dice.oneOf(THEMES) : Feature.draw(dice));
    if (drawn.contains(Feature.SHOVELS) || drawn.contains(Feature.FEDERATION)) {
      // RabbitMQ's bridges use up delivery limits, and drop what has no target.
      drawn.removeAll(
          EnumSet.of(Feature.REFUSAL, Feature.DELIVERY_LIMIT, Feature.EXPIRY, Feature.REMOVALS));
    }
    if (drawn.contains(Feature.TIME_TO_LIVE)) {
      // In RabbitMQ, an expired message that is not at the head ends with its queue.
      drawn.remove(Feature.EXPIRY);
    }
    return drawn;
  }

  private static Action adapt(Action action, RabbitMqSource source) {
    return switch (action.verb()) {
      case ADD_VHOST -> action.with("rabbitmq", true);
      case SET_POLICY -> {
        // RabbitMQ 3.10 passes over other policies than the judge expects of later releases.
        String ownKeys = source == RabbitMqSource.RELEASE_3_10 ? "" : CLASSIC_KEYS + QUORUM_KEYS;
        // The judge cannot know how RabbitMQ breaks a tie, so ties have a check of their own.
        boolean canTie = action.text("pattern").equals("^q") && action.number("priority") == 1;
        Map<String, Object> keys = settings(action.table("definition"), ownKeys);
        if (source == RabbitMqSource.RELEASE_3_10 && action.target().startsWith(Action.OPERATOR)) {
          keys.keySet().removeIf(key -> !key.matches(OPERATOR_KEYS_OF_3_10));
        }
        yield action.with(
            "definition",
            keys.isEmpty() ? UNREACHED_LIMIT : keys,
            "priority",
            canTie ? 2 : action.number("priority"));
      }
      case DECLARE -> {
        String ownKeys = action.text("x-queue-type").equals("quorum") ? QUORUM_KEYS : CLASSIC_KEYS;
        Action queue =
            new Action(
                Verb.DECLARE,
                action.node(),
                action.target(),
                SettingsGenerator.asArguments(settings(action.details(), ownKeys)));
        yield action.target().equals(Generator.DELAY)
            ? queue.with("x-message-ttl", DELAY_MS, "x-expires", DELAY_QUEUE_EXPIRES_MS)
            : queue;
      }
      default -> action;
    };
  }

  private static Map<String, Object> settings(Map<String, Object> drawn, String ownKeys) {
    Map<String, Object> kept = new TreeMap<>();
    drawn.forEach((key, value) -> kept.put(key.replaceFirst("^x-", ""), value));
    kept.keySet().removeIf(key -> !key.matches(COMMON_KEYS + ownKeys));
    kept.computeIfPresent("expires", (key, ms) -> (int) ms * EXPIRY_FACTOR);
    if (!ownKeys.equals(CLASSIC_KEYS)) {
      kept.replace("overflow", "reject-publish-dlx", "reject-publish");
    }
    return kept;
  }
}
