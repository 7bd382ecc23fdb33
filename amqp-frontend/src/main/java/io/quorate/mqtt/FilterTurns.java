package io.quorate.mqtt;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Limits the subscriptions that the sessions of a node change at a time. Each is a change of the
 * catalog, and the changes of all other clients wait behind them. Thread-safe.
 */
final class FilterTurns {
  static final int MAX_FILTERS = 2_000;

  /** A turn ends after this time, since its retained messages can wait for a slow client. */
  private static final long LONGEST_TURN_MS = 2_000;

  private record Turn(
      int filters, CompletableFuture<Boolean> begun, CompletableFuture<Boolean> ended) {}

  private final ArrayDeque<Turn> waiting = new ArrayDeque<>();
  private int changing;

  /**
   * Returns a future that completes when the turn begins.
   *
   * @param filters at most {@link #MAX_FILTERS}
   * @param ended ends the turn, or the wait for it
   */
  CompletableFuture<Boolean> await(int filters, CompletableFuture<Boolean> ended) {
    Turn turn = new Turn(filters, new CompletableFuture<>(), ended);
    synchronized (this) {
      waiting.add(turn);
    }
    beginNext(0);
    return turn.begun();
  }

  private void beginNext(int endedFilters) {
    for (Turn turn : takeNext(endedFilters)) {
      turn.begun().complete(true);
      turn.ended()
          .completeOnTimeout(false, LONGEST_TURN_MS, TimeUnit.MILLISECONDS)
          .thenRun(() -> beginNext(turn.filters()));
    }
  }

  private synchronized List<Turn> takeNext(int endedFilters) {
    changing -= endedFilters;
    List<Turn> next = new ArrayList<>();
    while (!waiting.isEmpty() && changing + waiting.element().filters() <= MAX_FILTERS) {
      Turn turn = waiting.remove();
      if (!turn.ended().isDone()) {
        changing += turn.filters();
        next.add(turn);
      }
    }
    return next;
  }
}
