package io.quorate.bridge.remote;

import com.rabbitmq.client.Connection;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection that is opened again when it is needed. The client's requests block, so they run on
 * its own thread, which ends when it is idle.
 */
public final class SharedConnection {

  /** So long its other users get the same failure, instead of waiting for one each. */
  private static final long FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int CLOSE_MS = 1_000;

  private final Dialer dialer;
  private final BridgeUri uri;
  private final boolean isPublishing;
  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          0,
          1,
          5,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          DaemonThreads.named("quorate-bridge-connection"));

  /** Guarded by {@link Connections}. */
  int users;

  private @Nullable Connection connection;
  private Socket socket = new Socket();
  private @Nullable IOException failure;
  private long failedNanos;
  private volatile @Nullable String blockedReason;

  SharedConnection(Dialer dialer, BridgeUri uri, boolean isPublishing) {
    this.dialer = dialer;
    this.uri = uri;
    this.isPublishing = isPublishing;
  }

  boolean isFor(BridgeUri other, boolean isOtherPublishing) {
    return isPublishing == isOtherPublishing && uri.equals(other);
  }

  public <T> CompletableFuture<T> call(Connections.Task<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    execute(
        () -> {
          try {
            result.complete(task.run(connect()));
          } catch (IOException | RuntimeException e) {
            result.completeExceptionally(new IOException(Connections.reason(e)));
          }
        });
    return result;
  }

  public void execute(Runnable task) {
    thread.execute(task);
  }

  private Connection connect() throws IOException {
    if (connection != null && connection.isOpen()) {
      return connection;
    }
    if (failure != null && System.nanoTime() - failedNanos < FAILURE_NANOS) {
      throw failure;
    }
    socket.close();
    socket = new Socket();
    blockedReason = null;
    try {
      connection = dialer.dial(uri, isPublishing ? "publishing" : "consuming", socket);
    } catch (IOException e) {
      dialer.network().onFailed(uri);
      failure = e;
      failedNanos = System.nanoTime();
      throw e;
    }
    connection.addBlockedListener(reason -> blockedReason = reason, () -> blockedReason = null);
    return connection;
  }

  /** Of the connection that the running task has. */
  public Socket socket() {
    return socket;
  }

  public @Nullable String blockedReason() {
    return blockedReason;
  }

  CompletableFuture<Void> close() {
    return CompletableFuture.runAsync(
        () -> {
          if (connection != null) {
            connection.abort(CLOSE_MS);
          }
          socket.close();
        },
        thread);
  }
}
