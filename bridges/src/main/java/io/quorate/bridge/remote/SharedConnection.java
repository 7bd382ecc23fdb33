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

  /** The requests of all users share one thread, so more of them would wait too long. */
  private static final int MAX_USERS = 1_000;

  /** A request can need channels beside that of its user. */
  private static final int SPARE_CHANNELS = 2;

  private final Dialer dialer;
  private final BridgeUri uri;
  private final boolean isPublishing;
  final boolean isOwn;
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
  private volatile int maxUsers = MAX_USERS;

  SharedConnection(Dialer dialer, BridgeUri uri, boolean isPublishing, boolean isOwn) {
    this.isOwn = isOwn;
    this.dialer = dialer;
    this.uri = uri;
    this.isPublishing = isPublishing;
  }

  boolean isFor(BridgeUri other, boolean isOtherPublishing) {
    return !isOwn && isPublishing == isOtherPublishing && uri.equals(other);
  }

  /**
   * Returns how many users the connection has channels for. Before the broker has named its limit
   * there can be more. Those get no channel, and try another connection.
   */
  int maxUsers() {
    return maxUsers;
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
    int channels = connection.getChannelMax(); // 0 stands for no limit
    maxUsers =
        channels == 0 ? MAX_USERS : Math.max(1, Math.min(MAX_USERS, channels - SPARE_CHANNELS));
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
