package io.quorate.raftqueue.fetch;

import java.io.InterruptedIOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The time of a {@link Fetch}, which a simulation replaces. */
interface FetchClock {
  FetchClock SYSTEM =
      new FetchClock() {
        @Override
        public long nanos() {
          return System.nanoTime();
        }

        @Override
        public void await(CompletableFuture<?> event, long nanos) throws InterruptedIOException {
          try {
            event.get(nanos, TimeUnit.NANOSECONDS);
          } catch (ExecutionException | CancellationException | TimeoutException e) {
            // The caller reads the outcome from the event.
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the fetch was interrupted");
          }
        }
      };

  long nanos();

  /** Returns when the event is done, or after so much time. */
  void await(CompletableFuture<?> event, long nanos) throws InterruptedIOException;
}
