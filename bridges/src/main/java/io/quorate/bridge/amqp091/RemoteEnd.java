package io.quorate.bridge.amqp091;

import static io.quorate.bridge.remote.Channels.attempt;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.bridge.Context;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.remote.Channels;
import io.quorate.bridge.remote.Channels.Request;
import io.quorate.bridge.remote.Connections;
import io.quorate.bridge.remote.SharedConnection;
import io.quorate.bridge.remote.Socket;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What remote sources and destinations share: one channel of a shared connection. For the loop. */
abstract class RemoteEnd {

  final Context context;
  private final BridgeUri uri;
  final Hooks hooks;
  private @Nullable SharedConnection shared;
  private volatile @Nullable Channel channel;
  private volatile long catalogChanges;
  private boolean isFollowing;
  volatile boolean isClosed;

  RemoteEnd(Context context, BridgeUri uri, Hooks hooks) {
    this.context = context;
    this.uri = uri;
    this.hooks = hooks;
  }

  abstract void onLost(String reason);

  void onChannelClosed(ShutdownSignalException signal) {
    onLost(Connections.reason(signal));
  }

  final BridgeUri address() {
    return uri;
  }

  public final String uri() {
    return uri.toString();
  }

  /**
   * @param setUp runs on the connection's thread, and {@code then} on the loop
   */
  final <T> void open(boolean isPublishing, Request<T> setUp, Consumer<T> then) {
    try {
      shared = context.connections().acquire(uri, isPublishing);
    } catch (IOException e) {
      onLost(Context.reason(e));
      return;
    }
    call(
        connection -> {
          if (isClosed) {
            throw new IOException("the bridge has stopped");
          }
          catalogChanges = context.connections().catalogChanges();
          hooks.prepare(connection);
          Channel opened = Channels.open(connection);
          use(opened);
          return setUp.run(opened);
        },
        then);
  }

  private void use(Channel opened) {
    channel = opened;
    opened.addShutdownListener(
        signal ->
            context.post(
                () -> {
                  if (opened.equals(channel)) {
                    onChannelClosed(signal);
                  }
                }));
  }

  /**
   * Changes to a connection of its own, which the failure of another bridge does not end. It stays
   * where it is if this node or the other broker has no room. The channel must be unused.
   *
   * @param then gets the socket of the new connection; null without one
   */
  final void leaveSharedConnection(Consumer<@Nullable Socket> then) {
    SharedConnection own = context.connections().acquireOwn(uri);
    if (own == null) {
      then.accept(null);
      return;
    }
    Consumer<@Nullable Channel> onTried =
        opened -> {
          if (opened != null && !isClosed) {
            release(shared(), channel());
            shared = own;
            use(opened);
            then.accept(own.socket());
            return;
          }
          context.connections().release(own);
          if (!isClosed) {
            then.accept(null);
          }
        };
    context.then(own.call(Channels::open), onTried::accept, reason -> onTried.accept(null));
  }

  private void release(SharedConnection former, Channel unused) {
    former.execute(
        () -> {
          Channels.abort(unused);
          context.connections().release(former);
        });
  }

  private <T> void call(Connections.Task<T> task, Consumer<T> then) {
    context.then(
        shared().call(task),
        result -> {
          if (!isClosed) {
            then.accept(result);
          }
        },
        this::onLost);
  }

  /** Runs a blocking request on the end's channel. */
  final <T> void request(Request<T> request, Consumer<T> then) {
    call(connection -> request.run(channel()), then);
  }

  final SharedConnection shared() {
    if (shared == null) {
      throw new IllegalStateException("the end is not open");
    }
    return shared;
  }

  final Channel channel() {
    Channel opened = channel;
    if (opened == null) {
      throw new IllegalStateException("the end is not open");
    }
    return opened;
  }

  /** Tells the hooks of changes of the catalog; called at each step of the bridge. */
  final void followCatalog() {
    long changes = context.connections().catalogChanges();
    if (changes != catalogChanges && !isFollowing && !isClosed && hooks.followsCatalog()) {
      isFollowing = true;
      catalogChanges = changes;
      request(
          opened -> {
            hooks.onCatalogChanged(opened.getConnection());
            return true;
          },
          done -> isFollowing = false);
    }
  }

  final CompletableFuture<Void> closeChannel() {
    return closeChannelAfter(CompletableFuture.completedFuture(null));
  }

  /** The end counts as closed at once. */
  final CompletableFuture<Void> closeChannelAfter(CompletableFuture<?> condition) {
    CompletableFuture<Void> closed = new CompletableFuture<>();
    SharedConnection used = shared;
    if (isClosed || used == null) {
      closed.complete(null);
    } else {
      Runnable close =
          () -> {
            Channels.abort(channel);
            context.connections().release(used);
            closed.complete(null);
          };
      condition.thenRun(() -> used.execute(close));
    }
    isClosed = true;
    return closed;
  }

  // ---- on the connection's thread

  /**
   * Finds or declares a queue, and returns its ready messages; -1 if the user may not ask.
   *
   * @param arguments null if it must exist
   */
  static long findQueue(Connection connection, String name, @Nullable Map<String, Object> arguments)
      throws IOException {
    try {
      Long ready =
          attempt(
              connection,
              own -> (long) own.queueDeclarePassive(name).getMessageCount(),
              AMQP.ACCESS_REFUSED);
      return ready == null ? -1 : ready;
    } catch (IOException e) {
      if (arguments == null || Connections.replyCode(e) != AMQP.NOT_FOUND) {
        throw e;
      }
    }
    attempt(connection, own -> own.queueDeclare(name, true, false, false, arguments));
    return 0;
  }
}
