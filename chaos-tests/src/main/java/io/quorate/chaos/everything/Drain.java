package io.quorate.chaos.everything;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Salvage;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Consumes all that is left of a scenario, and then restores and consumes all that the trash has of
 * it. The lengths and entries that the broker reports only say where to look and when to stop: they
 * excuse no message.
 *
 * <p>Every change of a definition gives the judge a new excuse. So the policies stay until messages
 * are stuck.
 */
final class Drain {
  private static final Duration ROUND_PAUSE = Duration.ofMillis(250);

  /**
   * Longer than the delays of scenarios, and than the pause before a dead letter is tried again.
   */
  private static final Duration STUCK = Duration.ofSeconds(2);

  /** How long a healthy cluster gets to show a message, which may be between two shards. */
  private static final Duration PATIENCE = Duration.ofSeconds(12);

  private static final Duration BRIEF_LIMIT = Duration.ofSeconds(6);
  private static final Duration LIMIT = Duration.ofSeconds(90);

  private final Scenario scenario;
  private final Performer performer;
  private final List<Action> queues;
  private final long began = System.nanoTime();
  private final Map<String, Long> left = new TreeMap<>();
  private final Set<TrashedEntry> yielded = new HashSet<>();

  /** The entries that had messages at the last look. */
  private List<TrashedEntry> trash = List.of();

  private Set<String> existing = Set.of();
  private long lastProgress = began;
  private int node;
  private boolean isCleared;
  private boolean isQuotaLifted;
  private Duration briefLimit = BRIEF_LIMIT;

  Drain(Scenario scenario, Performer performer) {
    this.scenario = scenario;
    this.performer = performer;
    queues =
        scenario
            .all(Verb.DECLARE, Verb.DECLARE_TEMPORARY)
            .filter(queue -> !queue.has("exclusive"))
            .toList();
    node = scenario.setup().get(0).node();
  }

  /** While faults go on. Returns whether that was enough to account for every message. */
  boolean tryBriefly() {
    if (!restoreTrash().isEmpty()) {
      return false;
    }
    resume();
    while (!hasPassed(began, briefLimit)) {
      if (takeRound() && left.isEmpty() && salvageRound()) {
        return conclude();
      }
    }
    return false;
  }

  /** In a healthy cluster. */
  void finish() {
    restoreTrash().forEach(restore -> performer.note(restore.as(Verb.STRANDED)));
    lastProgress = System.nanoTime();
    resume();
    while (!hasPassed(began, LIMIT)) {
      boolean isLast = hasPassed(lastProgress, PATIENCE);
      if (takeRound()
          && (left.isEmpty() || isLast)
          && (salvageRound() || hasPassed(lastProgress, Performer.ANSWER_LIMIT))) {
        trash.forEach(
            entry -> performer.note(entry.salvage().as(Verb.STRANDED).with("note", entry.note())));
        left.forEach(
            (queue, length) -> performer.note(Action.of(Verb.STRANDED, queue, "messages", length)));
        if (conclude() || isLast) {
          return;
        }
        Await.pause(STUCK);
      }
    }
  }

  private static boolean hasPassed(long since, Duration time) {
    return System.nanoTime() - since > time.toNanos();
  }

  private Step perform(Action action) {
    return performer.perform(action.at(node));
  }

  private void resume() {
    scenario.all(Verb.PAUSE).forEach(pause -> perform(pause.as(Verb.RESUME)));
  }

  /**
   * A fault, a backup or the end of the run can come between a removal and its restore. Returns the
   * restores that have not ended.
   */
  private List<Action> restoreTrash() {
    List<Action> unfinished = new ArrayList<>();
    for (Action restore : scenario.all(Verb.RESTORE).toList()) {
      if (perform(restore).outcome() == Outcome.UNKNOWN) {
        unfinished.add(restore);
      }
      perform(Action.of(Verb.PEEK, restore.text("to")));
    }
    return unfinished;
  }

  /** Begins to restore each entry that has messages. Returns whether there is none. */
  private boolean salvageRound() {
    List<TrashedEntry> listed = scenario.hasTrash() ? performer.listTrash(node) : List.of();
    if (listed == null) {
      awaitAnswer();
      return false;
    }
    for (TrashedEntry entry : listed) {
      if (entry.hasYielded() && yielded.add(entry)) {
        performer.note(
            Action.of(Verb.YIELDED, Salvage.originOf(entry.queue()), "note", entry.note()));
      }
    }
    List<TrashedEntry> filled = listed.stream().filter(entry -> entry.remaining() > 0).toList();
    // A restore may have ended since the lengths were read, so each change takes one more round.
    boolean hasChanged = !filled.equals(trash);
    trash = filled;
    if (hasChanged) {
      lastProgress = System.nanoTime();
    }
    if (trash.isEmpty()) {
      return !hasChanged;
    }
    briefLimit = BRIEF_LIMIT.multipliedBy(2);
    liftQuota();
    trash.stream()
        .filter(entry -> !entry.isBeingSalvaged())
        .forEach(entry -> perform(entry.salvage()));
    Await.pause(ROUND_PAUSE);
    return false;
  }

  private void liftQuota() {
    if (!isQuotaLifted && scenario.all(Verb.QUOTA).findAny().isPresent()) {
      isQuotaLifted = perform(Action.of(Verb.QUOTA, "", "value", Integer.MAX_VALUE)).isOk();
    }
  }

  private void awaitAnswer() {
    node++;
    lastProgress = System.nanoTime();
    Await.pause(ROUND_PAUSE);
  }

  /** The queues or the streams of the scenario, with their salvage queues that exist. */
  private List<String> namesOf(boolean isStream) {
    List<String> streams =
        queues.stream().filter(Action::declaresStream).map(Action::target).toList();
    return Stream.concat(
            queues.stream().map(Action::target), existing.stream().filter(Salvage::isQueue))
        .filter(name -> streams.contains(Salvage.originOf(name)) == isStream)
        .toList();
  }

  /** Takes from each queue that has messages. Returns whether all answered, and none delivered. */
  private boolean takeRound() {
    Map<String, Long> lengths = performer.lengths(node);
    if (lengths == null || lengths.containsValue(-1L)) {
      awaitAnswer();
      return false;
    }
    existing = lengths.keySet();
    long before = lastProgress;
    left.clear();
    // A deleted queue lives on under another name while it has dead letters.
    left.putAll(lengths);
    left.entrySet()
        .removeIf(queue -> queue.getValue() == 0 || !queue.getKey().startsWith(Action.REMNANT));
    for (String queue : namesOf(false)) {
      long length = lengths.getOrDefault(queue, 0L);
      if (length > 0) {
        left.put(queue, length);
        Step step =
            perform(
                Action.of(
                    Verb.TAKE,
                    queue,
                    "answer",
                    "ack",
                    "count",
                    length,
                    "ms",
                    3_000,
                    "idleMs",
                    isCleared ? 1_000 : 200,
                    "prefetch",
                    500));
        if (!step.isOk() || !step.messages().isEmpty()) {
          lastProgress = System.nanoTime();
        }
      }
    }
    if (!left.isEmpty() && lastProgress == before) {
      Await.pause(ROUND_PAUSE);
      if (hasPassed(lastProgress, STUCK)) {
        clearTheWay();
      }
    }
    return lastProgress == before;
  }

  /** Gives each dead letter a queue that takes it, and takes messages back from bridges. */
  private void clearTheWay() {
    scenario
        .all(Verb.DECLARE)
        .filter(queue -> !existing.contains(queue.target()))
        .forEach(this::perform);
    if (isCleared) {
      return;
    }
    resume();
    scenario
        .all(Verb.DECLARE_EXCHANGE)
        .filter(exchange -> exchange.target().equals(Generator.DEAD_LETTER_EXCHANGE))
        .forEach(
            exchange -> {
              perform(exchange);
              perform(
                  Action.of(
                      Verb.BIND, Generator.SINK, "source", exchange.target(), "key", "drain"));
            });
    Stream.of(
            scenario
                .all(Verb.SET_POLICY)
                .map(
                    policy ->
                        Action.of(
                            Verb.DELETE_POLICY,
                            policy.target(),
                            "pattern",
                            policy.text("pattern"))),
            scenario.all(Verb.SHOVEL).map(shovel -> Action.of(Verb.DELETE_SHOVEL, shovel.target())))
        .flatMap(some -> some)
        .distinct()
        .forEach(this::perform);
    liftQuota();
    isCleared = true;
    lastProgress = System.nanoTime();
  }

  private boolean conclude() {
    if (namesOf(true).stream()
        .allMatch(stream -> perform(Action.of(Verb.READ, stream)).outcome() != Outcome.UNKNOWN)) {
      performer.note(Action.of(Verb.DRAINED, ""));
    }
    return performer.isSettled();
  }
}
