package io.quorate.bridge.remote;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.netty.channel.EventLoop;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.net.Network;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The connections of a node to other brokers. Bridges share one for each URI and direction: a
 * broker that blocks publishers must still read acks. Thread-safe.
 */
public final class Connections implements AutoCloseable {

  /** May block. It opens its own channels, and closes them. */
  public interface Task<T> {
    T run(Connection connection) throws IOException;
  }

  /** A {@link Task} without a result. */
  public interface Action {
    void run(Connection connection) throws IOException;
  }

  private final Dialer dialer;
  private final int maxConnections;
  private final List<SharedConnection> all = new ArrayList<>();
  private final List<CompletableFuture<Void>> closing = new ArrayList<>();

  /** For each remote queue, the source that is leaving it. */
  private final Map<String, SourceKeeper> leaving = new ConcurrentHashMap<>();

  private final AtomicLong reserved = new AtomicLong();
  private final AtomicLong catalogChanges = new AtomicLong();

  public Connections(EventLoop loop, Network network, String cluster, int maxConnections) {
    this.dialer = new Dialer(loop, network, cluster);
    this.maxConnections = maxConnections;
  }

  /** Runs a task on the thread of a shared connection. A failure has a text for users. */
  public <T> CompletableFuture<T> call(BridgeUri uri, Task<T> task) {
    SharedConnection shared;
    try {
      shared = acquire(uri, false);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    return shared.call(task).whenComplete((result, error) -> release(shared));
  }

  public CompletableFuture<?> run(BridgeUri uri, Action action) {
    return call(
        uri,
        connection -> {
          action.run(connection);
          return true;
        });
  }

  /** A connection that is not shared, and that the caller closes. Blocks. */
  public Connection open(BridgeUri uri) throws IOException {
    try {
      return dialer.dial(uri, "probe", new Socket());
    } catch (IOException | RuntimeException e) {
      throw new IOException(reason(e), e);
    }
  }

  public synchronized SharedConnection acquire(BridgeUri uri, boolean isPublishing)
      throws IOException {
    List<SharedConnection> alike =
        all.stream().filter(one -> one.isFor(uri, isPublishing)).toList();
    // A connection that is not open yet will get the limit of the others.
    int most = alike.stream().mapToInt(SharedConnection::maxUsers).min().orElse(0);
    SharedConnection found =
        alike.stream().filter(one -> one.users < most).findFirst().orElse(null);
    if (found == null) {
      requireRoom(all.size());
      found = new SharedConnection(dialer, uri, isPublishing, false);
      all.add(found);
    }
    found.users++;
    return found;
  }

  /** A connection that gets no further user. Null if the other bridges may need the room. */
  public synchronized @Nullable SharedConnection acquireOwn(BridgeUri uri) {
    if (2 * (all.size() + reserved.get() + 1) > maxConnections) {
      return null;
    }
    SharedConnection own = new SharedConnection(dialer, uri, false, true);
    own.users++;
    all.add(own);
    return own;
  }

  /** Whether a source is leaving a queue. Two that left together would have counted each other. */
  public boolean isBeingLeft(String queue) {
    return leaving.containsKey(queue);
  }

  /** Call whenever the state of a keeper may have changed. */
  public void noteLeaving(String queue, SourceKeeper keeper) {
    if (keeper.state() == SourceKeeper.State.LEAVING) {
      leaving.putIfAbsent(queue, keeper);
    } else {
      leaving.remove(queue, keeper);
    }
  }

  private void requireRoom(long counted) throws IOException {
    if (counted + reserved.get() >= maxConnections) {
      throw new IOException(
          "this node has " + maxConnections + " connections, as bridge.max-connections allows");
    }
  }

  public synchronized boolean isHalfUsed() {
    return 2 * (all.size() + reserved.get()) > maxConnections;
  }

  /**
   * Counts a connection that the caller opens itself, until the result is run.
   *
   * @param isStandIn whether it may exceed the limit by the number of own connections. A source
   *     keeps its own connection until its stand-in has attached, and loses its queue without one
   */
  public synchronized Runnable reserve(boolean isStandIn) throws IOException {
    requireRoom(all.stream().filter(one -> !(isStandIn && one.isOwn)).count());
    reserved.incrementAndGet();
    return reserved::decrementAndGet;
  }

  public synchronized void release(SharedConnection shared) {
    if (--shared.users == 0 && all.remove(shared)) {
      closing.removeIf(CompletableFuture::isDone);
      closing.add(shared.close());
    }
  }

  public void onCatalogChanged() {
    catalogChanges.incrementAndGet();
  }

  public long catalogChanges() {
    return catalogChanges.get();
  }

  /** The broker's own words, if it gave any. */
  public static String reason(Throwable error) {
    Throwable last = error;
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof ShutdownSignalException signal) {
        if (signal.getReason() instanceof AMQP.Channel.Close close) {
          return close.getReplyText();
        } else if (signal.getReason() instanceof AMQP.Connection.Close close) {
          return close.getReplyText();
        } else if (signal.getCause() == null) {
          return "the connection has ended";
        }
      } else if (cause instanceof NoSuchElementException) {
        return "the connection has ended"; // the client misses a handler of the closed socket
      } else if (cause instanceof TimeoutException) {
        return "no answer in time";
      } else if (cause.getMessage() != null && !isWrapper(cause)) {
        return cause.getMessage();
      }
      last = cause;
    }
    return Objects.requireNonNullElse(last.getMessage(), last.toString());
  }

  private static boolean isWrapper(Throwable error) {
    Throwable cause = error.getCause();
    String text = String.valueOf(error.getMessage());
    return cause != null
        && (text.equals(cause.toString()) || text.startsWith("Error when opening"));
  }

  /** The code with which the broker has closed a channel; 0 for any other failure. */
  public static int replyCode(Throwable error) {
    Throwable signal = error instanceof ShutdownSignalException ? error : error.getCause();
    return signal instanceof ShutdownSignalException shutdown
            && shutdown.getReason() instanceof AMQP.Channel.Close close
        ? close.getReplyCode()
        : 0;
  }

  /** Waits a moment for the other brokers, which log a socket that just ends. */
  @Override
  public void close() {
    CompletableFuture<?>[] closed;
    synchronized (this) {
      all.forEach(shared -> closing.add(shared.close()));
      all.clear();
      closed = closing.toArray(CompletableFuture<?>[]::new);
    }
    CompletableFuture.allOf(closed)
        .orTimeout(2, TimeUnit.SECONDS)
        .exceptionally(late -> null)
        .join();
  }
}
