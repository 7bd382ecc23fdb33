package io.quorate.chaos.everything;

import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Journal;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import io.quorate.chaos.everything.judge.Judge;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Performs the actions of one scenario in one cluster, and writes each into the journal. */
final class Performer implements AutoCloseable {
  /** Longer than a node waits for a leader. */
  static final Duration ANSWER_LIMIT = Duration.ofSeconds(40);

  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
  private static final int MAX_REPEATS = 5;

  /** The rest of a scenario needs them, and repeating them does no harm. */
  private static final Set<Verb> REPEATED =
      EnumSet.of(Verb.ADD_VHOST, Verb.PERMIT, Verb.DECLARE, Verb.DECLARE_EXCHANGE, Verb.RESTORE);

  private final Supplier<List<Endpoint>> endpoints;
  private final Consumer<Action> awaitEffect;
  private final Journal journal;
  private final Scenario scenario;
  private final String backup;
  private final Application application;
  private final Operator operator;

  /** The cluster was restored from this backup; the name is empty for the original cluster. */
  Performer(Cluster cluster, Journal journal, Scenario scenario, String backup) {
    this(() -> Endpoint.of(cluster), action -> {}, journal, scenario, backup);
  }

  /** A step that succeeds ends only when {@code awaitEffect} has returned. */
  Performer(
      Supplier<List<Endpoint>> endpoints,
      Consumer<Action> awaitEffect,
      Journal journal,
      Scenario scenario,
      String backup) {
    this.endpoints = endpoints;
    this.awaitEffect = awaitEffect;
    this.journal = journal;
    this.scenario = scenario;
    this.backup = backup;
    application = new Application(scenario.vhost());
    operator = new Operator(scenario.vhost());
  }

  /** Performs the scenario, or as much of it as there is time for. */
  void play(ExecutorService threads, BooleanSupplier hasTime) {
    scenario.setup().forEach(this::perform);
    List<CompletableFuture<?>> background = new ArrayList<>();
    for (Action action : scenario.actions()) {
      if (!hasTime.getAsBoolean()) {
        break;
      }
      background.add(begin(action, threads, hasTime));
    }
    background.forEach(CompletableFuture::join);
    application.close();
  }

  /** Returns when the next action may begin. The result completes when this one has ended. */
  CompletableFuture<?> begin(Action action, ExecutorService threads, BooleanSupplier hasTime) {
    if (action.verb() == Verb.WAIT) {
      Await.pause(Duration.ofMillis(action.number("ms")));
    } else if (action.has("background")) {
      return CompletableFuture.runAsync(() -> repeat(action, hasTime), threads);
    } else {
      perform(action);
    }
    return CompletableFuture.completedFuture(action);
  }

  private void repeat(Action action, BooleanSupplier hasTime) {
    for (int i = 0; i <= action.number("repeats") && hasTime.getAsBoolean(); i++) {
      perform(action);
    }
  }

  Step perform(Action action) {
    Step step = performAtAnyNode(action);
    for (int i = 1;
        i <= MAX_REPEATS && step.outcome() == Outcome.UNKNOWN && REPEATED.contains(action.verb());
        i++) {
      Await.pause(RETRY_PAUSE);
      step = performAtAnyNode(action.at(action.node() + i));
    }
    return step;
  }

  private Step performAtAnyNode(Action action) {
    long deadline = journal.now() + ANSWER_LIMIT.toNanos();
    for (int index = action.node(); ; index++) {
      Attempt attempt = new Attempt(action, node(index));
      long start = journal.now();
      try {
        if (Application.canPerform(action)) {
          application.perform(attempt);
        } else {
          operator.perform(attempt);
        }
        awaitEffect.accept(action);
        return record(attempt, start, Outcome.OK, "");
      } catch (ConnectException | HttpConnectTimeoutException e) {
        // The request was not sent, so another node can get it.
        if (start > deadline || describe(e).contains("NOT_ALLOWED")) {
          return record(attempt, start, Outcome.REFUSED, ": " + describe(e));
        }
        Await.pause(index == action.node() ? Duration.ZERO : RETRY_PAUSE);
      } catch (Attempt.RefusedException e) {
        return record(attempt, start, Outcome.REFUSED, ": " + e.getMessage());
      } catch (IOException
          | TimeoutException
          | ShutdownSignalException
          | AdminApi.AdminException e) {
        return record(attempt, start, Outcome.UNKNOWN, ": " + describe(e));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted", e);
      }
    }
  }

  private Endpoint node(int index) {
    List<Endpoint> nodes = endpoints.get();
    return nodes.get(index % nodes.size());
  }

  static String describe(Exception failure) {
    return failure.getMessage() != null
        ? failure.getMessage()
        : String.valueOf(Objects.requireNonNullElse(failure.getCause(), failure));
  }

  private Step record(Attempt attempt, long start, Outcome outcome, String error) {
    String note = "(" + attempt.node.name() + error + ")";
    Step step = record(attempt.action, start, outcome, attempt.messages, note);
    if (!attempt.returned.isEmpty()) {
      record(attempt.action.as(Verb.RETURNED), start, Outcome.OK, attempt.returned, note);
    }
    if (!attempt.nacked.isEmpty()) {
      Action nack = attempt.action.as(Verb.NACKED);
      Action signed = attempt.node.isOfRabbitMq() ? nack.with("rabbitmq", true) : nack;
      record(signed, start, Outcome.OK, attempt.nacked, note);
    }
    return step;
  }

  private Step record(
      Action action, long start, Outcome outcome, List<Integer> messages, String note) {
    Step step =
        new Step(scenario.seed(), backup, action, start, journal.now(), outcome, messages, note);
    journal.record(step);
    return step;
  }

  /** Deletes the virtual host of a settled scenario, so that a long run does not slow down. */
  void cleanUp() {
    try {
      operator.perform(
          new Attempt(Action.of(Verb.DELETE_VHOST, ""), node(scenario.setup().get(0).node())));
    } catch (IOException | AdminApi.AdminException ignored) {
      // After a fault the empty queues may stay, which changes no verdict.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Writes an observation into the journal. */
  void note(Action observation) {
    record(observation, journal.now(), Outcome.OK, List.of(), "");
  }

  /** As {@link Operator#lengths}; none without the virtual host, and null without an answer. */
  @Nullable Map<String, Long> lengths(int index) {
    try {
      return operator.lengths(node(index));
    } catch (Attempt.RefusedException e) {
      return Map.of();
    } catch (IOException e) {
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** As {@link Operator#listTrash}; null without an answer. */
  @Nullable List<TrashedEntry> listTrash(int index) {
    try {
      return operator.listTrash(node(index));
    } catch (IOException e) {
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** Whether the scenario is complete and has no breach, as far as the journal goes. */
  boolean isSettled() {
    Judge judge = new Judge(journal.stepsOf(scenario.seed()), backup);
    return judge.isComplete() && judge.breaches().isEmpty();
  }

  @Override
  public void close() {
    application.close();
  }
}
