package io.quorate.logins;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.CheckCache;
import io.quorate.raftqueue.api.login.Turns;
import io.quorate.raftqueue.thread.Progress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.slf4j.Logger;

/**
 * Puts one kind of question to a backend, on threads of its own: a server that hangs delays nothing
 * else, and a flood of logins delays no question about a right. Thread-safe.
 */
final class Inquiries<T> {

  interface Inquiry<T> {
    /** Slow. The message of a failure goes to the log. */
    T run(long deadlineNs) throws IOException;
  }

  /** They wait for the network, not for a processor. */
  private static final int MAX_CONNECTIONS = 16;

  private final Logger log;
  private final String problem;
  private final long timeoutNs;
  private final CheckCache<T> cache;
  private final ServerProgress progress = new ServerProgress();
  private final Turns turns = new Turns("login-backend", MAX_CONNECTIONS);

  /** Whether no answer came in all the time of a question. Then one waits, and the others fail. */
  private boolean isStalled;

  private long answeredNs = System.nanoTime();

  /**
   * @param problem all that a client learns about a failure
   * @param isKept which answers are remembered
   */
  Inquiries(
      Logger log, String problem, Duration timeout, Duration remembered, Predicate<T> isKept) {
    this.log = log;
    this.problem = problem;
    this.timeoutNs = timeout.toNanos();
    this.cache = new CheckCache<>(remembered.toNanos(), isKept);
  }

  /**
   * Fails with UNAVAILABLE if the backend does not answer in time.
   *
   * @param asker those who ask take turns
   * @param subject all that the answer depends on
   */
  CompletableFuture<T> ask(String asker, List<String> subject, Inquiry<T> inquiry) {
    return cache.find(subject, () -> start(asker, inquiry));
  }

  private CompletableFuture<T> start(String asker, Inquiry<T> inquiry) {
    long askedNs = System.nanoTime();
    synchronized (this) {
      if (isStalled && progress.isWaiting()) {
        return unavailable();
      }
      progress.onAsked();
    }
    return turns
        .submit(asker, () -> run(inquiry, askedNs + timeoutNs))
        .orTimeout(timeoutNs, TimeUnit.NANOSECONDS)
        .whenComplete((answer, failure) -> onEnded(askedNs, failure == null))
        .exceptionallyCompose(
            failure -> {
              Throwable cause = RefusedException.cause(failure);
              return cause instanceof TimeoutException || cause instanceof UncheckedIOException
                  ? unavailable()
                  : CompletableFuture.failedFuture(cause);
            });
  }

  private T run(Inquiry<T> inquiry, long deadlineNs) {
    try {
      return inquiry.run(deadlineNs);
    } catch (IOException e) {
      log.warn("{}: {}", problem, e.getMessage());
      throw new UncheckedIOException(e);
    }
  }

  private synchronized void onEnded(long askedNs, boolean isAnswered) {
    progress.onEnded(isAnswered);
    long now = System.nanoTime();
    answeredNs = isAnswered ? now : answeredNs;
    // the timer of the last server may be a little faster than ours
    isStalled = Math.min(now - answeredNs, now - askedNs) > timeoutNs * 9 / 10;
  }

  private CompletableFuture<T> unavailable() {
    return RefusedException.future(RefusedException.Reason.UNAVAILABLE, problem + "; try again");
  }

  Progress progress() {
    return progress;
  }
}
