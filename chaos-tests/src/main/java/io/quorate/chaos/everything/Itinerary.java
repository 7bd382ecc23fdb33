package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Draws when each client of a scenario moves from RabbitMQ to Quorate, or back. */
final class Itinerary {
  /** All scenarios of a migration go through these stages together. */
  enum Stage {
    BEFORE,
    /** While the command {@code start} runs. */
    STARTING,
    MOVING,
    /** Just before the last clients leave RabbitMQ. */
    LEAVING,
    /** From the command {@code finish} on. */
    FINISHING
  }

  /** An action, and whether its client is connected to Quorate. */
  record Visit(Action action, boolean hasMoved) {}

  private enum Client {
    PUBLISHER,
    OTHER_PUBLISHER,
    CONSUMER,
    OTHER_CONSUMER,
    SCHEDULER,
    OPERATOR
  }

  final Scenario scenario;
  private final Dice dice;

  /** Whether messages follow a worker that polls RabbitMQ. */
  private final boolean showsPolls;

  private final Set<Client> moved = EnumSet.noneOf(Client.class);
  private final Map<Stage, List<Visit>> visits = new EnumMap<>(Stage.class);

  /** Above the numbers that the generator gives to messages. */
  private int nextMessage = 100_000;

  Itinerary(long seed, RabbitMqSource source) {
    scenario = RabbitMqScenarios.draw(seed, source);
    showsPolls = source != RabbitMqSource.WITHOUT_STATISTICS;
    dice = new Dice(~seed);
    scenario.setup().forEach(action -> add(Stage.BEFORE, action));
    Action backlog = scenario.actions().get(0);
    add(Stage.BEFORE, backlog);
    trickle(Stage.STARTING, backlog);
    drawMoves(scenario.actions().subList(1, scenario.actions().size()));
    drawEnd(backlog);
  }

  List<Visit> visits(Stage stage) {
    return visits.getOrDefault(stage, List.of());
  }

  private void drawMoves(List<Action> actions) {
    Stream.of(Client.values()).filter(client -> dice.isWithin(35)).forEach(moved::add);
    for (Action action : actions) {
      // A scheduler declares its queue and publishes to it on one connection.
      if (!isOfScheduler(action) && dice.isWithin(40)) {
        Client client = dice.oneOf(List.of(Client.values()));
        if (!moved.add(client) && dice.isWithin(30)) {
          moved.remove(client);
        }
      }
      if (action.has("repeats")) {
        add(Stage.MOVING, action.with("repeats", Math.min(2, action.number("repeats"))));
      } else if (action.verb() == Verb.TAKE && dice.isWithin(50)) {
        // It stays long enough for messages to follow it.
        add(Stage.MOVING, action.with("ms", 1_500));
      } else {
        add(Stage.MOVING, action);
      }
    }
    // A bridge would compete with the consumer, and no consumer gets a waiting dead letter.
    if (scenario.all(Verb.SHOVEL, Verb.UPSTREAM).findAny().isEmpty()
        && !scenario.setup().toString().contains("at-least-once")
        && dice.isWithin(40)) {
      add(
          Stage.MOVING,
          Action.of(
              Verb.TAKE,
              Generator.FIRST,
              "answer",
              "ack",
              "by",
              dice.text(showsPolls ? "get" : "consume", "consume"),
              "count",
              nextMessage,
              "ms",
              2_000,
              "prefetch",
              100,
              "untilEmpty",
              true));
    }
  }

  private void drawEnd(Action publish) {
    // RabbitMQ never becomes empty while a dead letter waits for a route.
    scenario
        .all(Verb.DECLARE_EXCHANGE)
        .filter(exchange -> exchange.target().equals(Generator.DEAD_LETTER_EXCHANGE))
        .forEach(
            exchange ->
                add(
                    Stage.MOVING,
                    Action.of(
                        Verb.BIND, Generator.SINK, "source", exchange.target(), "key", "drain")));
    add(Stage.LEAVING, few(publish));
    for (Action queue : scenario.all(Verb.DECLARE).filter(Itinerary::isOfScheduler).toList()) {
      // The other broker's copy of the queue is then older than the messages.
      add(Stage.LEAVING, queue);
      add(Stage.LEAVING, Action.of(Verb.WAIT, "", "ms", RabbitMqScenarios.DELAY_MS * 2 / 3));
      add(Stage.LEAVING, queue);
      add(
          Stage.LEAVING,
          few(
              Action.of(
                  Verb.PUBLISH, "", "key", queue.target(), "bytes", publish.number("bytes"))));
      add(Stage.LEAVING, queue);
    }
    moved.addAll(EnumSet.allOf(Client.class));
    trickle(Stage.FINISHING, publish);
    // The drain would rescue the messages of a delay queue that is about to expire.
    add(Stage.FINISHING, Action.of(Verb.WAIT, "", "ms", RabbitMqScenarios.DELAY_MS));
  }

  private void trickle(Stage stage, Action publish) {
    for (int i = 0; i < 2; i++) {
      add(stage, Action.of(Verb.WAIT, "", "ms", dice.below(1_000)));
      add(stage, few(publish));
    }
  }

  /** Many more messages would let each length limit excuse a loss. */
  private Action few(Action publish) {
    nextMessage += 2;
    return publish.with("first", nextMessage, "count", 2);
  }

  static boolean isOfScheduler(Action action) {
    return action.target().equals(Generator.DELAY) || action.text("key").equals(Generator.DELAY);
  }

  private void add(Stage stage, Action action) {
    visits
        .computeIfAbsent(stage, key -> new ArrayList<>())
        .add(new Visit(action, moved.contains(clientOf(action))));
  }

  private Client clientOf(Action action) {
    if (isOfScheduler(action)) {
      return Client.SCHEDULER;
    }
    return switch (action.verb()) {
      case PUBLISH -> dice.isWithin(70) ? Client.PUBLISHER : Client.OTHER_PUBLISHER;
      case TAKE -> dice.isWithin(70) ? Client.CONSUMER : Client.OTHER_CONSUMER;
      default -> Client.OPERATOR;
    };
  }
}
