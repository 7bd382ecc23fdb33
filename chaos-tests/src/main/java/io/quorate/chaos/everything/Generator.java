package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Draws a scenario from a seed.
 *
 * <p>The queues {@code q0}, {@code q1} and so on get the drawn settings. Their dead letters and
 * shovels lead only to later queues and to the plain queue {@code sink}, and the retry loop turns
 * only while a consumer rejects. So every scenario comes to rest.
 */
final class Generator {
  static final String SINK = "sink";
  static final String STREAM = "stream";
  static final String UPSTREAM = "upstream";
  static final String DEAD_LETTER_EXCHANGE = Action.EXCHANGE + "-dead";
  private static final String ENTRY_EXCHANGE = Action.EXCHANGE + "-entry";
  private static final String SECOND_EXCHANGE = Action.EXCHANGE + "-second";
  static final String FIRST = "q0";
  private static final String WAIT = "wait";
  static final String DELAY = "delay";
  private static final String TEMPORARY = "temporary";
  private static final String RESTORED = "restored";
  private static final int NODES = 3;
  private static final int MAX_MESSAGES = 6_000;

  private final long seed;
  private final Dice dice;
  private final Set<Feature> features;
  private final SettingsGenerator settings;
  private final int batch;
  private final int bytes;
  private final int operatorNode;
  private final int publisherNode;
  private final List<String> queues;
  private final Map<String, Action> declarations = new TreeMap<>();
  private final List<Action> bindings = new ArrayList<>();
  private final Map<String, Action> policies = new TreeMap<>();
  private final List<Action> actions = new ArrayList<>();
  private List<Action> setup = List.of();
  private int published;
  private boolean isSinkFull;

  /** The queue of the next actions. It changes seldom, so that actions meet each other. */
  private String focus = FIRST;

  private Generator(long seed, Function<Dice, Set<Feature>> choice) {
    this.seed = seed;
    dice = new Dice(seed);
    features = choice.apply(dice);
    batch = dice.isWithin(8) ? 1_500 : dice.number(6, 20, 60);
    bytes =
        batch < 100 && (has(Feature.QUOTA) || dice.isWithin(10)) ? Publishing.MAX_SMALL_BYTES : 16;
    settings = new SettingsGenerator(dice, features, batch, bytes);
    operatorNode = dice.below(NODES);
    publisherNode = dice.below(NODES);
    int count = has(Feature.FULL_SINK) ? 1 : dice.number(1, 2, 2, 3, 4);
    queues = IntStream.range(0, count).mapToObj(i -> "q" + i).toList();
  }

  static Scenario draw(long seed, boolean hasTrash) {
    if (hasTrash) {
      return draw(seed, seed % 10 == 9 ? Feature::drawWithRestores : Feature::draw);
    }
    Scenario drawn = draw(seed, Feature::draw);
    List<Action> setup =
        drawn.setup().stream()
            .map(step -> step.verb() == Verb.ADD_VHOST ? step.with("trashless", true) : step)
            .toList();
    return new Scenario(seed, setup, drawn.actions());
  }

  static Scenario draw(long seed, Function<Dice, Set<Feature>> features) {
    Generator generator = new Generator(seed, features);
    generator.drawTopology();
    generator.drawActions();
    return new Scenario(seed, generator.setup, List.copyOf(generator.actions));
  }

  private boolean has(Feature feature) {
    return features.contains(feature);
  }

  private void add(Verb verb, String target, Object... details) {
    add(Action.of(verb, target, details));
  }

  private void add(Action action) {
    actions.add(action.at(operatorNode));
  }

  // ---- topology

  private void drawTopology() {
    Action vhost = Action.of(Verb.ADD_VHOST, "");
    add(has(Feature.LARGE_BODY) ? vhost.with("maxBody", Publishing.LARGE_BYTES) : vhost);
    add(Verb.PERMIT, "", "write", ".*");
    declare(SINK, Map.of("x-queue-type", "classic"));
    for (String queue : queues) {
      Map<String, Object> arguments = settings.arguments(deadLetterTargets(queue));
      if (has(Feature.RETRY_LOOP) && queue.equals(FIRST)) {
        arguments.putAll(SettingsGenerator.asArguments(settings.deadLettersTo(WAIT)));
        declareTimer(WAIT, FIRST);
      }
      if (has(Feature.AUTO_DELETE_SOURCE)) {
        declare(Action.of(Verb.DECLARE_TEMPORARY, queue, "autoDelete", true));
      } else {
        declare(queue, arguments);
      }
    }
    if (has(Feature.STREAM)) {
      Map<String, Object> arguments = SettingsGenerator.asArguments(settings.retention());
      arguments.put("x-queue-type", "stream");
      declare(STREAM, arguments);
    }
    if (has(Feature.FEDERATION)) {
      declare(UPSTREAM, Map.of());
      add(Verb.UPSTREAM, UPSTREAM);
    }
    if (has(Feature.EXCHANGES)) {
      drawExchanges();
    }
    if (has(Feature.DELAY_QUEUE)) {
      String target = has(Feature.FULL_SINK) ? SINK : dice.oneOf(queues);
      declareTimer(DELAY, has(Feature.EXCHANGES) ? DEAD_LETTER_EXCHANGE : target, "expires", 1_500);
    }
    // A queue of another name could inherit bindings, which the judge does not follow.
    if (has(Feature.RESTORES) && !has(Feature.EXCHANGES) && dice.isWithin(50)) {
      declare(RESTORED, Map.of());
    }
    setup = List.copyOf(actions);
    actions.clear();
  }

  private void declare(String queue, Map<String, Object> arguments) {
    declare(new Action(Verb.DECLARE, 0, queue, arguments));
  }

  private void declare(Action declaration) {
    declarations.put(declaration.target(), declaration);
    add(declaration);
  }

  private void declareAgain(String name) {
    add(Objects.requireNonNull(declarations.get(name)));
  }

  /** A queue without consumers, which passes its messages on when they expire. */
  private void declareTimer(String queue, String target, Object... more) {
    Map<String, Object> keys = settings.deadLettersTo(target);
    keys.putAll(Action.tableOf("queue-type", "classic", "message-ttl", dice.number(20, 100, 300)));
    keys.putAll(Action.tableOf(more));
    declare(queue, SettingsGenerator.asArguments(keys));
  }

  private void drawExchanges() {
    declare(
        has(Feature.RENEWED_EXCHANGE) || (has(Feature.DEDUPLICATION) && dice.isWithin(20))
            ? Action.of(
                Verb.DECLARE_EXCHANGE,
                ENTRY_EXCHANGE,
                "type",
                "x-message-deduplication",
                "arguments",
                Map.of("x-cache-size", batch))
            : Action.of(
                Verb.DECLARE_EXCHANGE,
                ENTRY_EXCHANGE,
                "type",
                dice.text("fanout", "direct", "topic", "headers")));
    declare(Action.of(Verb.DECLARE_EXCHANGE, SECOND_EXCHANGE, "type", "fanout"));
    declare(Action.of(Verb.DECLARE_EXCHANGE, DEAD_LETTER_EXCHANGE, "type", "fanout"));
    toggleBinding(ENTRY_EXCHANGE, FIRST, "a");
    toggleBinding(SECOND_EXCHANGE, dice.oneOf(after(FIRST)), "a");
    if (dice.isWithin(60)) {
      toggleBinding(DEAD_LETTER_EXCHANGE, dice.oneOf(after(FIRST)), "a");
    }
    if (has(Feature.TEMPORARY_QUEUE)) {
      declare(
          Action.of(Verb.DECLARE_TEMPORARY, TEMPORARY, dice.text("exclusive", "autoDelete"), true));
      toggleBinding(dice.text(ENTRY_EXCHANGE, DEAD_LETTER_EXCHANGE), TEMPORARY, "a");
    }
  }

  private List<String> after(String queue) {
    List<String> later = new ArrayList<>(queues.subList(queues.indexOf(queue) + 1, queues.size()));
    later.add(SINK);
    if (has(Feature.STREAM)) {
      later.add(STREAM);
    }
    return later;
  }

  private List<String> deadLetterTargets(String queue) {
    return has(Feature.EXCHANGES) && queue.equals(FIRST) && dice.isWithin(60)
        ? List.of(DEAD_LETTER_EXCHANGE)
        : after(queue);
  }

  private String otherQueue() {
    return queues.size() == 1 || dice.isWithin(20)
        ? SINK
        : dice.oneOf(queues.stream().filter(queue -> !queue.equals(focus)).toList());
  }

  // ---- actions

  private void drawActions() {
    List<Runnable> choices = new ArrayList<>(List.of(this::publish, this::rest));
    // A client's consumer would excuse the end of an auto-delete queue.
    if (!has(Feature.AUTO_DELETE_SOURCE)) {
      choices.addAll(List.of(this::take, this::take));
    }
    if (has(Feature.FULL_SINK)) {
      toggleSink();
    }
    features.forEach(feature -> choices.addAll(choicesOf(feature)));
    if (has(Feature.POLICIES)) {
      changePolicy();
    }
    publish();
    if (has(Feature.RETRY_LOOP)) {
      add(
          Verb.TAKE,
          FIRST,
          "answer",
          "reject",
          "count",
          MAX_MESSAGES,
          "ms",
          3_000,
          "repeats",
          batch > 100 ? 0 : dice.number(2, 8, 12),
          "prefetch",
          batch / 2,
          "background",
          true);
    }
    if (has(Feature.MISTAKES)) {
      makeMistake();
    }
    for (int left = dice.number(6, 12, 24); left > 0; left--) {
      if (dice.isWithin(20)) {
        focus = dice.oneOf(queues);
      }
      if (has(Feature.WAITING_LETTERS)) {
        add(Verb.PEEK_LETTERS, has(Feature.DELAY_QUEUE) ? DELAY : focus);
      }
      dice.oneOf(choices).run();
      if (dice.isWithin(40)) {
        publish();
      }
    }
  }

  private List<Runnable> choicesOf(Feature feature) {
    return switch (feature) {
      case POLICIES -> List.of(this::changePolicy, this::changePolicy, this::changePolicy);
      case EXCHANGES -> List.of(this::changeRouting, this::changeRouting, this::changeRouting);
      case EXPIRY -> List.of(() -> declareAgain(focus), this::rest);
      case RETRY_LOOP -> List.of(this::rest);
      case DEDUPLICATION ->
          List.of(this::changePolicy, this::changePolicy, this::takeAll, this::takeAll);
      case DELAY_QUEUE -> List.of(this::publishToDelayQueue, this::rest);
      case STREAM -> List.of(this::useStream);
      case FEDERATION -> List.of(() -> publish("", UPSTREAM));
      case DELAYS -> List.of(() -> add(Verb.CANCEL_DELAYED, focus, "key", dice.text("a", "b")));
      case REMOVALS -> List.of(this::remove);
      case RESTORES -> List.of(this::removeAndRestore, this::removeAndRestore);
      case FULL_SINK -> List.of(dice.isWithin(50) ? this::toggleSink : this::rest);
      case WAITING_LETTERS -> List.of(() -> publish("", has(Feature.DELAY_QUEUE) ? DELAY : focus));
      case RENEWED_EXCHANGE -> List.of(this::renewExchange, this::renewExchange);
      case PAUSES -> List.of(() -> add(dice.isWithin(60) ? Verb.PAUSE : Verb.RESUME, focus));
      case REPAIRS -> List.of(this::repair);
      case MESSAGE_MOVES -> List.of(this::moveMessages);
      case SHARD_MOVES -> List.of(() -> add(Verb.MOVE_TO_SHARD, focus, "shard", dice.below(NODES)));
      case SHOVELS -> List.of(this::changeShovel, this::changeShovel);
      case MISTAKES -> List.of(this::makeMistake, this::makeMistake);
      case RIGHTS -> List.of(this::publishWithoutRight);
      case QUOTA ->
          List.of(
              () ->
                  add(
                      Verb.QUOTA,
                      "",
                      "value",
                      (published + batch) * (bytes + 700) / dice.number(1, 1, 3)));
      default -> List.of();
    };
  }

  /** While the sink refuses all messages, dead letters, shovels and moves have to wait. */
  private void toggleSink() {
    isSinkFull = !isSinkFull;
    if (isSinkFull) {
      add(
          Verb.SET_POLICY,
          SINK,
          "pattern",
          "^" + SINK + "$",
          "priority",
          1,
          "definition",
          Action.tableOf("max-length", 0, "overflow", "reject-publish"));
    } else {
      add(Verb.DELETE_POLICY, SINK, "pattern", "^" + SINK + "$");
    }
  }

  private void moveMessages() {
    Map<String, Object> details = Action.tableOf("to", otherQueue(), "all", true);
    if (isSinkFull) {
      details.put("background", true);
    }
    add(new Action(Verb.MOVE_MESSAGES, 0, focus, details));
  }

  private void renewExchange() {
    add(Verb.DELETE_EXCHANGE, ENTRY_EXCHANGE);
    declareAgain(ENTRY_EXCHANGE);
    bindings.stream()
        .filter(binding -> binding.text("source").equals(ENTRY_EXCHANGE))
        .forEach(this::add);
    publish();
  }

  private void rest() {
    add(Verb.WAIT, "", "ms", dice.number(100, 400, 2_000));
  }

  private void publish() {
    if (has(Feature.EXCHANGES) && dice.isWithin(70)) {
      publish(ENTRY_EXCHANGE, dice.text("a", "a", "b"));
    } else {
      publish("", focus);
    }
  }

  private void publish(String exchange, String key) {
    boolean isLarge = published == 0 && has(Feature.LARGE_BODY);
    int count = isLarge ? 1 : published < MAX_MESSAGES ? dice.number(batch / 3, batch, batch) : 10;
    int size = isLarge ? Publishing.LARGE_BYTES : bytes;
    Map<String, Object> details =
        Action.tableOf("key", key, "first", published, "count", count, "bytes", size);
    published += count;
    for (Feature feature : features) {
      boolean isUsual = feature == Feature.DEDUPLICATION || feature == Feature.TENANTS;
      if (dice.isWithin(isUsual ? 90 : 35)) {
        details.putAll(propertiesOf(feature));
      }
    }
    if (!key.equals(DELAY) && dice.isWithin(15)) {
      details.put("background", true);
    }
    actions.add(new Action(Verb.PUBLISH, publisherNode, exchange, details));
  }

  private Map<String, Object> propertiesOf(Feature feature) {
    return switch (feature) {
      case TIME_TO_LIVE -> Map.of("expiration", settings.timeToLive());
      case DEDUPLICATION -> Map.of("keyed", true);
      case PRIORITIES -> Map.of("priority", dice.below(8));
      case GROUPS -> Map.of("groups", 3);
      case TENANTS -> Map.of("tenants", 3);
      case DELAYS -> Map.of("delay", dice.number(200, 1_500), "delayKey", dice.text("a", "b"));
      case TRANSACTIONS -> Map.of("transaction", true);
      case REPAIRS -> Map.of("claimsDeathIn", otherQueue());
      default -> Map.of();
    };
  }

  /** Libraries renew such a queue around each publish, and then leave it to expire. */
  private void publishToDelayQueue() {
    declareAgain(DELAY);
    publish("", DELAY);
    declareAgain(DELAY);
  }

  private void publishWithoutRight() {
    add(Verb.PERMIT, "", "write", "^$");
    publish();
    add(Verb.PERMIT, "", "write", ".*");
  }

  private void takeAll() {
    take(focus, "ack", "consume", published, 200);
  }

  private void take() {
    String answer = "ack";
    if ((has(Feature.REQUEUES) || has(Feature.DELIVERY_LIMIT)) && dice.isWithin(50)) {
      answer = dice.text("requeue", "none");
    } else if (has(Feature.DEAD_LETTERS) && dice.isWithin(50)) {
      answer = "reject";
    }
    String by =
        answer.matches("ack|requeue") && !has(Feature.LARGE_BODY) && dice.isWithin(10)
            ? "http"
            : dice.text("consume", "consume", "consume", "get");
    take(focus, answer, by, batch * dice.number(1, 5), dice.number(200, 200, 1_200));
  }

  private void take(String queue, String answer, String by, int count, int ms) {
    Map<String, Object> details =
        Action.tableOf(
            "answer",
            answer,
            "by",
            by,
            "count",
            count,
            "ms",
            ms,
            "prefetch",
            dice.number(batch / 3, batch));
    if (ms > 1_000 && dice.isWithin(60)) {
      details.put("background", true);
    }
    actions.add(
        new Action(
            Verb.TAKE, dice.isWithin(70) ? operatorNode : dice.below(NODES), queue, details));
  }

  private void changePolicy() {
    if (!policies.isEmpty() && dice.isWithin(30)) {
      Action policy = dice.oneOf(List.copyOf(policies.values()));
      policies.remove(policy.target());
      add(Verb.DELETE_POLICY, policy.target(), "pattern", policy.text("pattern"));
    } else if (dice.isWithin(10)) {
      setPolicy("all-queues", "^q", dice.number(0, 2), settings.policy(List.of(SINK), false));
    } else {
      boolean ofOperator = dice.isWithin(15);
      setPolicy(
          (ofOperator ? Action.OPERATOR : "") + focus,
          "^" + focus + "$",
          1,
          settings.policy(deadLetterTargets(focus), ofOperator));
    }
  }

  private void setPolicy(String name, String pattern, int priority, Map<String, Object> keys) {
    Action policy =
        Action.of(
            Verb.SET_POLICY, name, "pattern", pattern, "priority", priority, "definition", keys);
    policies.put(name, policy);
    add(policy);
  }

  private void changeRouting() {
    switch (dice.below(10)) {
      case 0 ->
          setPolicy(
              ENTRY_EXCHANGE,
              "^" + ENTRY_EXCHANGE + "$",
              1,
              Map.of("alternate-exchange", SECOND_EXCHANGE));
      case 1 -> toggleBinding(ENTRY_EXCHANGE, SECOND_EXCHANGE, "a");
      case 2, 3 -> toggleBinding(DEAD_LETTER_EXCHANGE, dice.oneOf(after(FIRST)), "a");
      default ->
          toggleBinding(
              ENTRY_EXCHANGE,
              dice.isWithin(20) ? FIRST : dice.oneOf(after(FIRST)),
              dice.text("a", "a", "a", "a", "b", "*"));
    }
    publish();
  }

  private void toggleBinding(String source, String target, String key) {
    Action binding = Action.of(Verb.BIND, target, "source", source, "key", key);
    if (bindings.remove(binding)) {
      add(binding.as(Verb.UNBIND));
    } else {
      bindings.add(binding);
      add(binding);
    }
  }

  private void useStream() {
    switch (dice.below(5)) {
      case 0 -> add(Verb.TRIM, STREAM);
      case 1 -> setPolicy(STREAM, "^" + STREAM + "$", 1, settings.retention());
      case 2 ->
          setPolicy(
              Action.OPERATOR + STREAM,
              "^" + STREAM + "$",
              1,
              Map.of("max-age", dice.text("1s", "1h")));
      default -> publish("", STREAM);
    }
  }

  private void remove() {
    switch (dice.below(10)) {
      case 0 -> {
        // The trash keeps only the latest deletions of a user who deletes virtual hosts all day.
        add(Verb.DELETE_VHOST, "", "user", Scenario.vhostOf(seed));
        actions.addAll(setup);
      }
      case 1, 2, 3 -> {
        String name = dice.oneOf(List.copyOf(declarations.keySet()));
        add(name.startsWith(Action.EXCHANGE) ? Verb.DELETE_EXCHANGE : Verb.DELETE, name);
        publish();
        declareAgain(name);
      }
      case 4 -> take(focus, "auto", "consume", batch, 100);
      case 5, 6 -> add(Verb.REPAIR_DELETE, focus, dice.text("all", "some"), true);
      default -> add(Verb.PURGE, focus);
    }
  }

  /** The three peeks show the judge which messages have returned, and where they stand. */
  private void removeAndRestore() {
    String to = focus.equals(FIRST) && declarations.containsKey(RESTORED) ? RESTORED : focus;
    publish();
    add(Verb.PEEK, focus);
    add(dice.isWithin(50) ? Verb.PURGE : Verb.DELETE, focus);
    if (dice.isWithin(50)) {
      declareAgain(focus);
      publish();
    }
    if (dice.isWithin(5)) {
      add(Verb.DROP_TRASH, focus);
    }
    add(Verb.PEEK, to);
    add(Verb.RESTORE, focus, "to", to);
    add(Verb.PEEK, to);
    declareAgain(focus);
  }

  /** Each mistake has a queue of its own, so that no other setting excuses its losses. */
  private void makeMistake() {
    Mistake mistake = dice.oneOf(List.of(Mistake.values()));
    String queue = mistake.label() + "-" + actions.size();
    mistake.prepare(queue, dice).forEach(this::add);
    publish("", queue);
    mistake.commit(queue, dice).forEach(this::add);
  }

  private void repair() {
    String which = dice.text("all", "all", "some");
    if (dice.isWithin(60)) {
      add(Verb.REPAIR_MOVE, focus, "to", otherQueue(), which, true);
    } else {
      add(Verb.REPAIR_RETRY, dice.text(focus, otherQueue()), which, true);
    }
  }

  private void changeShovel() {
    switch (dice.below(6)) {
      case 0 -> add(Verb.DELETE_SHOVEL, focus);
      case 1 -> add(Verb.RESTART_SHOVEL, focus);
      default ->
          add(
              Verb.SHOVEL,
              focus,
              "to",
              dice.oneOf(after(focus)),
              "prefetch",
              dice.number(batch / 3, 1_000),
              "end",
              dice.text("never", "never", "queue-length"));
    }
  }
}
