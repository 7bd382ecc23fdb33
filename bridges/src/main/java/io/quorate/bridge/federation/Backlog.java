package io.quorate.bridge.federation;

import java.util.concurrent.CompletableFuture;

/** The queue that a removed {@link ExchangeLink} has upstream. Each step can be repeated. */
interface Backlog {

  enum State {
    GONE,
    /** No message is ready, but a consumer can still have some. */
    EMPTY,
    FILLED
  }

  /** Removes the bindings that lead to the queue. */
  CompletableFuture<?> stopInflow();

  CompletableFuture<State> state();

  /**
   * Deletes the queue if that loses no message. The link must have closed its source.
   *
   * @return {@link State#EMPTY} if the queue is still in use
   */
  CompletableFuture<State> deleteIfEmpty();
}
