package io.quorate.chaos.everything;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.everything.Itinerary.Stage;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Journal;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;

/** The clients of one scenario, which follow their itinerary between two brokers. */
final class MovingClients implements AutoCloseable {
  /** How long a definition or a message may take to reach the other broker. */
  private static final Duration CROSSING_LIMIT = Duration.ofSeconds(30);

  private static final Duration POLL_PAUSE = Duration.ofMillis(500);
  private static final Set<Verb> MIRRORED =
      EnumSet.of(Verb.DECLARE, Verb.DECLARE_EXCHANGE, Verb.BIND, Verb.UNBIND);

  private final Itinerary itinerary;
  private final Scenario scenario;
  private final List<Endpoint> from;
  private final List<Endpoint> to;
  private final Performer source;
  private final Performer target;
  private volatile Stage stage = Stage.BEFORE;

  MovingClients(
      long seed, RabbitMqSource kind, List<Endpoint> from, List<Endpoint> to, Journal journal) {
    this.from = from;
    this.to = to;
    itinerary = new Itinerary(seed, kind);
    scenario = itinerary.scenario;
    source = new Performer(() -> from, this::awaitMirror, journal, scenario, "");
    target = new Performer(() -> to, this::awaitMirror, journal, scenario, "");
  }

  void play(Stage next, ExecutorService threads) {
    stage = next;
    source.note(Action.of(Verb.MIGRATION, next.name().toLowerCase(Locale.ROOT)));
    List<CompletableFuture<?>> background = new ArrayList<>();
    for (Itinerary.Visit visit : itinerary.visits(next)) {
      Performer performer = visit.hasMoved() ? target : source;
      if (next == Stage.BEFORE && visit.action().verb() != Verb.PUBLISH) {
        Step step = performer.perform(visit.action());
        if (!step.isOk()) {
          throw new AssertionError("RabbitMQ does not accept a scenario: " + step);
        }
      } else if (visit.action().has("untilEmpty")) {
        takeAll(visit.action(), performer, visit.hasMoved() ? source : target);
      } else {
        background.add(performer.begin(visit.action(), threads, () -> true));
      }
    }
    background.forEach(CompletableFuture::join);
    if (next == Stage.LEAVING) {
      source.close();
    }
  }

  /**
   * After the limit the judge expects the definition in both brokers, whether it is there or not.
   */
  private void awaitMirror(Action action) {
    if (stage == Stage.MOVING
        && MIRRORED.contains(action.verb())
        && !Itinerary.isOfScheduler(action)) {
      Operator operator = new Operator(scenario.vhost());
      AtomicInteger turn = new AtomicInteger();
      Await.isTrueWithin(
          CROSSING_LIMIT,
          () -> {
            Await.pause(POLL_PAUSE);
            return operator.has(from.get(0), action)
                == operator.has(to.get(turn.getAndIncrement() % to.size()), action);
          });
    }
  }

  /** A consumer must get the messages of the other broker without waiting for the end. */
  private void takeAll(Action take, Performer own, Performer other) {
    long lastProgress = System.nanoTime();
    for (int node = 0; System.nanoTime() - lastProgress < CROSSING_LIMIT.toNanos(); node++) {
      Step step = own.perform(take);
      Map<String, Long> lengths = other.lengths(node);
      if (step.outcome() == Outcome.REFUSED
          || (lengths != null && lengths.getOrDefault(take.target(), 0L) == 0)) {
        return;
      }
      if (!step.messages().isEmpty()) {
        lastProgress = System.nanoTime();
      }
      Await.pause(POLL_PAUSE);
    }
    other.note(Action.of(Verb.STRANDED, take.target()));
  }

  /**
   * Both brokers together can hold more than the limit of a queue, and then the end has to wait.
   */
  void makeRoom() {
    Map<String, Long> lengths = Objects.requireNonNullElse(target.lengths(0), Map.of());
    for (Action queue : scenario.all(Verb.DECLARE).toList()) {
      long length = lengths.getOrDefault(queue.target(), 0L);
      if (length > 0 && !Itinerary.isOfScheduler(queue)) {
        target.perform(
            Action.of(
                Verb.TAKE,
                queue.target(),
                "answer",
                "ack",
                "count",
                Integer.MAX_VALUE,
                "ms",
                5_000,
                "idleMs",
                1_000,
                "prefetch",
                500));
      }
    }
  }

  /** Asks only the target: what has stayed in RabbitMQ is lost. */
  void drain() {
    // A consumer would end an auto-delete queue, and so excuse its gaps.
    scenario
        .all(Verb.DECLARE_TEMPORARY)
        .filter(queue -> queue.has("autoDelete"))
        .forEach(
            queue ->
                target.perform(
                    Action.of(
                        Verb.TAKE,
                        queue.target(),
                        "answer",
                        "ack",
                        "by",
                        "get",
                        "count",
                        Integer.MAX_VALUE,
                        "ms",
                        10_000)));
    new Drain(scenario, target).finish();
  }

  /** Deletes the virtual host in both brokers. */
  @Override
  public void close() {
    for (Performer performer : List.of(source, target)) {
      performer.close();
      performer.cleanUp();
    }
  }
}
