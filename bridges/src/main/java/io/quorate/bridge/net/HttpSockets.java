package io.quorate.bridge.net;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Bounds the sockets of all webhooks of a node. Half of them are for the requests that run, and
 * further requests wait in turn. The other half may stay open between requests. Thread-safe.
 */
public final class HttpSockets {
  private record Waiting(Object owner, CompletableFuture<Void> turn) {}

  private final int half;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private final AtomicInteger open = new AtomicInteger();
  private int running;

  HttpSockets(int maxSockets) {
    this.half = maxSockets / 2;
  }

  /** Starts a request when it has its turn. */
  public <T> CompletableFuture<T> run(Object owner, Supplier<CompletableFuture<T>> request) {
    return awaitTurn(owner)
        .thenCompose(turn -> request.get())
        .whenComplete((result, error) -> passTurn());
  }

  private synchronized CompletableFuture<Void> awaitTurn(Object owner) {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    if (running < half) {
      running++;
      turn.complete(null);
    } else {
      waiting.add(new Waiting(owner, turn));
    }
    return turn;
  }

  private void passTurn() {
    Waiting next;
    synchronized (this) {
      next = waiting.poll();
      if (next == null) {
        running--;
        return;
      }
    }
    next.turn().complete(null);
  }

  /** The requests of an owner that still wait never start, and never complete. */
  public synchronized void forget(Object owner) {
    waiting.removeIf(one -> one.owner().equals(owner));
  }

  public void onOpened() {
    open.incrementAndGet();
  }

  public void onClosed() {
    open.decrementAndGet();
  }

  /** Whether the socket of a request may stay open after the answer. */
  public boolean canKeepOpen() {
    return open.get() <= half;
  }
}
