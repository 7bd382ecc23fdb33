package io.quorate.raftqueue.api.login;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.thread.CountedProgress;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.Progress;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs slow checks of logins. They wait in a queue for each address, and the addresses take turns:
 * a client that guesses passwords delays only itself. Thread-safe.
 */
public final class Turns {

  /** For checks that need a processor: a client that guesses must not slow down the others. */
  public static final int PROCESSORS =
      Math.max(1, Math.min(2, Runtime.getRuntime().availableProcessors() / 4));

  /** One more ends the last check of the address with most of them. */
  private static final int MAX_WAITING = 1_000;

  private record Check<T>(Supplier<T> task, CompletableFuture<T> result) {

    void run() {
      try {
        if (!result.isDone()) { // else its time is over
          result.complete(task.get());
        }
      } catch (RuntimeException e) {
        result.completeExceptionally(e);
      }
    }
  }

  private final Executor threads;
  private final int maxRunning;
  private final CountedProgress progress = new CountedProgress();

  /** The waiting checks of each address; the first address is next. */
  private final LinkedHashMap<String, ArrayDeque<Check<?>>> waiting = new LinkedHashMap<>();

  private int waitingCount;
  private int running;

  public Turns(String name, int maxRunning) {
    this.threads = DaemonThreads.onDemand(name, maxRunning);
    this.maxRunning = maxRunning;
  }

  public Progress progress() {
    return progress;
  }

  private static RefusedException busy() {
    return new RefusedException(
        RefusedException.Reason.UNAVAILABLE, "too many logins wait; try again");
  }

  /** The result fails with UNAVAILABLE if too many checks wait. */
  public <T> CompletableFuture<T> submit(String address, Supplier<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Check<?> dropped = enqueue(address, new Check<>(task, result));
    if (dropped != null) { // without the lock, since what follows the check runs here
      dropped.result().completeExceptionally(busy());
    }
    return result;
  }

  /** Returns the check that had to make room; null if there was room. */
  private synchronized @Nullable Check<?> enqueue(String address, Check<?> check) {
    waiting.computeIfAbsent(address, key -> new ArrayDeque<>()).add(check);
    if (running < maxRunning) {
      running++;
      threads.execute(this::runAll);
    }
    if (waitingCount == MAX_WAITING) {
      return dropLast();
    }
    waitingCount++;
    return null;
  }

  /** Of equal addresses the one that came last. */
  private Check<?> dropLast() {
    Map.Entry<String, ArrayDeque<Check<?>>> most =
        waiting.entrySet().stream()
            .reduce((one, next) -> next.getValue().size() < one.getValue().size() ? one : next)
            .orElseThrow();
    Check<?> last = most.getValue().removeLast();
    if (most.getValue().isEmpty()) {
      waiting.remove(most.getKey());
    }
    return last;
  }

  private void runAll() {
    for (Check<?> check = next(); check != null; check = next()) {
      progress.run(check::run);
    }
  }

  /** The next check of the first address, which goes to the end; null if none waits. */
  private synchronized @Nullable Check<?> next() {
    if (waiting.isEmpty()) {
      running--;
      return null;
    }
    Map.Entry<String, ArrayDeque<Check<?>>> first = waiting.entrySet().iterator().next();
    String address = first.getKey();
    ArrayDeque<Check<?>> checks = first.getValue();
    Check<?> check = checks.remove();
    waiting.remove(address);
    if (!checks.isEmpty()) {
      waiting.put(address, checks);
    }
    waitingCount--;
    return check;
  }
}
