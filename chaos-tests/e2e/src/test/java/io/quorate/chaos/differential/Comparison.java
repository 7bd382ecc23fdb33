package io.quorate.chaos.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs cases against both brokers, and sorts the mismatches into listed and unlisted ones. */
final class Comparison {

  /** Most of a step's time is spent waiting for a disk. */
  private static final int WORKERS = 8;

  private final Broker rabbitMq;
  private final Broker quorate;
  private final List<Difference> differences;

  final Map<Difference, Integer> occurrences = new ConcurrentHashMap<>();
  final Queue<Mismatch> unlisted = new ConcurrentLinkedQueue<>();

  Comparison(Broker rabbitMq, Broker quorate, List<Difference> differences) {
    this.rabbitMq = rabbitMq;
    this.quorate = quorate;
    this.differences = differences;
  }

  void run(List<Case> cases) throws Exception {
    Queue<Case> waiting = new ConcurrentLinkedQueue<>(cases);
    List<Callable<Boolean>> workers = new ArrayList<>();
    for (int i = 0; i < Math.min(WORKERS, cases.size()); i++) {
      workers.add(() -> work(waiting));
    }
    ExecutorService threads = Executors.newFixedThreadPool(WORKERS);
    try {
      for (Future<Boolean> worker : threads.invokeAll(workers)) {
        worker.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private boolean work(Queue<Case> waiting) throws Exception {
    String vhost = "compared-" + UUID.randomUUID().toString().substring(0, 8);
    try (Session there = new Session(rabbitMq, vhost);
        Session here = new Session(quorate, vhost)) {
      for (Case next = waiting.poll(); next != null; next = waiting.poll()) {
        run(next, there, here);
      }
    } finally {
      waiting.clear(); // after a failure, the other workers stop too
    }
    return true;
  }

  private void run(Case running, Session there, Session here) {
    List<String> texts = new ArrayList<>();
    for (Case.Step step : running.steps) {
      texts.add(step.text());
      Map<String, String> theirs = ask(step.action(), there, running, step.text());
      Map<String, String> ours = ask(step.action(), here, running, step.text());
      if (!compare(running, List.copyOf(texts), theirs, ours)) {
        break;
      }
    }
    for (Case.Action cleanUp : running.cleanUps) {
      ask(cleanUp, there, running, "the clean-up");
      ask(cleanUp, here, running, "the clean-up");
    }
  }

  private static Map<String, String> ask(
      Case.Action action, Session session, Case running, String text) {
    try {
      return action.run(session);
    } catch (Exception | AssertionError e) {
      throw new IllegalStateException(running + " failed at " + session.broker + ": " + text, e);
    }
  }

  /** Returns whether the case can go on. */
  private boolean compare(
      Case running, List<String> texts, Map<String, String> theirs, Map<String, String> ours) {
    boolean canGoOn = String.valueOf(theirs.get(Case.OUTCOME)).equals(ours.get(Case.OUTCOME));
    Set<String> fields = new TreeSet<>(Set.of(Case.OUTCOME));
    if (canGoOn) {
      fields.addAll(theirs.keySet());
      fields.addAll(ours.keySet());
    }
    for (String field : fields) {
      Mismatch mismatch = new Mismatch(running, texts, field, theirs, ours);
      if (!mismatch.rabbitMq().equals(mismatch.quorate())) {
        Optional<Difference> listed =
            differences.stream().filter(one -> one.rule().test(mismatch)).findFirst();
        if (listed.isEmpty()) {
          unlisted.add(mismatch);
          return false;
        }
        occurrences.merge(listed.get(), 1, Integer::sum);
        if (listed.get().endsCase()) {
          return false;
        }
      }
    }
    return canGoOn;
  }
}
