package io.quorate.raftqueue.api.rights;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * A check of rights has put a question to an {@link Authority}. The caller waits for the answer,
 * and then repeats its step. So a step checks its rights before it changes anything. A caller that
 * does not catch this exception fails, and so grants nothing.
 */
public final class AnswerPendingException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final transient CompletableFuture<Boolean> arrival;

  AnswerPendingException(CompletableFuture<?> answer) {
    super("a backend has not yet answered a question about rights", null, false, false);
    this.arrival = answer.handle((value, failure) -> true);
  }

  /** Completes with true when the step can be repeated. Never fails. */
  public CompletableFuture<Boolean> arrival() {
    return arrival;
  }

  /**
   * Runs a step now, and again after each answer that it needs. What it throws fails the result.
   */
  public static <T> CompletableFuture<T> repeat(
      Supplier<CompletableFuture<T>> step, Executor executor) {
    return completedFuture(true)
        .thenCompose(now -> step.get())
        .exceptionallyCompose(
            failure ->
                RefusedException.cause(failure) instanceof AnswerPendingException pending
                    ? pending.arrival.thenComposeAsync(arrived -> repeat(step, executor), executor)
                    : CompletableFuture.failedFuture(failure));
  }
}
