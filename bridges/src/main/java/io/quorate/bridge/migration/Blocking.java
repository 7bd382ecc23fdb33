package io.quorate.bridge.migration;

import io.quorate.bridge.Context;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for replies, on the threads of the migration. */
final class Blocking {

  private Blocking() {}

  /**
   * @throws RefusedException if a broker has refused the request
   * @throws IOException without a reply
   */
  static <T> T await(CompletableFuture<T> reply, int seconds) throws IOException {
    try {
      return reply.get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Throwable cause = RefusedException.cause(e.getCause() == null ? e : e.getCause());
      if (cause instanceof RefusedException refused
          && refused.reason() != RefusedException.Reason.UNAVAILABLE) {
        throw refused;
      }
      throw new IOException(Context.reason(cause), cause);
    } catch (TimeoutException e) {
      throw new IOException("no reply within " + seconds + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the node stops");
    }
  }
}
