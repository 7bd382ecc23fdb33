package io.quorate.bridge.run;

import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.amqp10.BriefConsumer;
import io.quorate.bridge.amqp10.QueueAddress;
import io.quorate.bridge.local.LocalSource;
import io.quorate.bridge.remote.RemoteQueue;
import io.quorate.bridge.remote.SharedConnection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a source with {@code x-expires} alive while its bridge has no consumer there. It takes no
 * delivery. AMQP does not tell whether a queue expires, so every remote source is renewed. For the
 * loop.
 */
final class SourceLease {
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Renewals take at most this part of the time of a connection's thread, which bridges share. */
  private static final int SHARE = 4;

  private final Context context;
  private final From from;
  private long dueNanos = System.nanoTime() + PAUSE_NANOS;
  private long retryNanos = PAUSE_NANOS;
  private long tookNanos;
  private boolean isRenewing;
  private boolean isNeeded;

  /** Null until it is known. */
  private @Nullable Boolean needsConsumer;

  private @Nullable SharedConnection connection;
  private @Nullable BriefConsumer consumer;

  SourceLease(Context context, From from) {
    this.context = context;
    this.from = from;
  }

  /** Renews the source if that is due. A lease that is not needed has no connection. */
  void step(boolean isNeededNow) {
    isNeeded = isNeededNow;
    if (isRenewing) {
      return;
    }
    long now = System.nanoTime();
    if (!isNeeded) {
      dueNanos = now + PAUSE_NANOS;
      reset();
    } else if (now - dueNanos >= 0) {
      isRenewing = true;
      context.then(
          CompletableFuture.completedFuture(true).thenCompose(go -> renew()),
          done -> onRenewed(System.nanoTime() - now),
          reason -> onFailed());
    }
  }

  private CompletableFuture<?> renew() {
    if (from.isLocal()) {
      return LocalSource.renew(context.broker(), from);
    }
    QueueAddress queue = QueueAddress.of(context, from);
    if (queue == null) {
      return CompletableFuture.completedFuture(null);
    } else if (needsConsumer != null) {
      return needsConsumer ? consume(queue) : declare(queue);
    }
    return connect(queue)
        .call(opened -> new RemoteQueue(opened, queue.name()).ignoresDeclarations())
        .thenComposeAsync(
            answer -> {
              needsConsumer = answer;
              return renew();
            },
            context::post);
  }

  private CompletableFuture<?> declare(QueueAddress queue) {
    return connect(queue).call(opened -> new RemoteQueue(opened, queue.name()).count());
  }

  private CompletableFuture<?> consume(QueueAddress queue) {
    if (consumer == null) {
      disconnect();
      consumer = new BriefConsumer(context, queue);
    }
    return consumer.attachAndDetach();
  }

  private SharedConnection connect(QueueAddress queue) {
    if (connection == null) {
      try {
        connection = context.connections().acquire(queue.amqp091(), false);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return connection;
  }

  private void onRenewed(long nanos) {
    // One slow answer, as in a failover, is no sign of a busy connection.
    long pauseNanos = Math.max(PAUSE_NANOS, SHARE * Math.min(nanos, tookNanos));
    tookNanos = nanos;
    retryNanos = PAUSE_NANOS;
    if (context.connections().isHalfUsed()) {
      disconnect(); // paused bridges must not keep the others from connecting
    }
    pause(pauseNanos);
  }

  private void onFailed() {
    reset();
    pause(retryNanos);
    retryNanos = Math.min(MAX_RETRY_NANOS, 2 * retryNanos);
  }

  private void pause(long nanos) {
    isRenewing = false;
    dueNanos = System.nanoTime() + nanos;
    step(isNeeded);
  }

  /** The queue may be replaced by one of another type. */
  private void reset() {
    needsConsumer = null;
    disconnect();
  }

  private void disconnect() {
    if (connection != null) {
      context.connections().release(connection);
      connection = null;
    }
    if (consumer != null) {
      consumer.close();
      consumer = null;
    }
  }
}
