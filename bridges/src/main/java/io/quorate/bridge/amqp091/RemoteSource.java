package io.quorate.bridge.amqp091;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination.Protection;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.Source;
import io.quorate.bridge.TransitNames;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.remote.Connections;
import io.quorate.bridge.remote.Socket;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.TransitQueue;
import io.quorate.raftqueue.api.admin.Bridges;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Consumes a queue of another broker. AMQP's prefetch counts messages, so the socket is not read
 * while the source has too many bytes. Brokers close a socket that stays unread; before that, the
 * source starts again with a prefetch that suits the size of its messages.
 */
public final class RemoteSource extends RemoteEnd implements Source {

  private static final long MAX_UNREAD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** What the sources of one bridge have learnt. */
  public static final class Prefetch {
    private long largestBytes = 1;
    private boolean isLimited;
  }

  private record Opened(Socket socket, String queue, long ready) {}

  private final BridgeSpec spec;
  private final From from;
  private final Prefetch prefetch;
  private final Consumer<ByteString> propertyReader = read -> properties = read;

  /** In the order of their tags. */
  private final Set<Long> unacked = new LinkedHashSet<>();

  private @Nullable Listener listener;
  private @Nullable Opened opened;
  private @Nullable ByteString properties;
  private @Nullable String consumerTag;
  private boolean isChanging;
  private boolean isChecking;
  private long checkedNanos = System.nanoTime();
  private long bytes;
  private boolean isFull;
  private long fullSinceNanos;
  private long unreadNanos;

  public RemoteSource(Context context, BridgeSpec spec, Hooks hooks, Prefetch prefetch) {
    super(context, BridgeUri.anyOf(spec.source().uris()), hooks);
    this.spec = spec;
    this.from = spec.source();
    this.prefetch = prefetch;
  }

  @Override
  public void open(Listener events, Protection protection) {
    listener = events;
    long fitting = context.windowBytes().getAsLong() / prefetch.largestBytes;
    long most = Math.min(spec.options().prefetch(), prefetch.isLimited ? fitting : Long.MAX_VALUE);
    prefetch.largestBytes = 1;
    prefetch.isLimited = false;
    open(
        false,
        channel -> setUp(channel, protection, most),
        result -> {
          opened = result;
          result.socket.readProperties(channel().getChannelNumber(), propertyReader);
          events.onOpen(result.ready, 0);
        });
  }

  private Opened setUp(Channel channel, Protection protection, long most) throws IOException {
    Connection connection = channel.getConnection();
    long ready = findQueue(connection, from.queue(), from.queueArguments());
    long limit = spec.options().limit();
    if (limit == BridgeSpec.Options.QUEUE_LENGTH && ready < 0) {
      throw new IOException("the user may not ask for the length of the queue");
    }
    From.Binding binding = from.binding();
    if (binding != null) {
      channel.queueBind(from.queue(), binding.exchange(), binding.routingKey());
    }
    long wanted = limit == BridgeSpec.Options.QUEUE_LENGTH ? ready : limit < 0 ? most : limit;
    channel.basicQos((int) Math.max(1, Math.min(most, wanted)));
    String transit = TransitNames.name(context.broker(), spec);
    boolean isNumbered = spec.options().isNumbered() && protection != Protection.NONE;
    if (knowsTransit(connection)) {
      if (isNumbered && beginTransit(connection, transit)) {
        return new Opened(shared().socket(), transit, ready);
      } else if (spec.key().kind().equals(Bridges.SHOVEL)) {
        endTransit(connection, transit); // of an earlier definition
      }
    }
    return new Opened(shared().socket(), from.queue(), ready);
  }

  /** False if the queue cannot have a transit queue, or the user may not declare it. */
  private boolean beginTransit(Connection connection, String name) throws IOException {
    Map<String, Object> arguments = TransitQueue.arguments(from.queue());
    return attempt(
            connection,
            own -> {
              own.queueDeclare(name, true, false, false, arguments);
              return own.queueDelete(TransitNames.endMarker(name));
            },
            AMQP.ACCESS_REFUSED,
            AMQP.PRECONDITION_FAILED)
        != null;
  }

  private static void endTransit(Connection connection, String name) throws IOException {
    attempt(
        connection,
        own -> {
          own.queueDeclarePassive(name);
          return own.queueDeclare(TransitNames.endMarker(name), true, false, false, Map.of());
        },
        AMQP.NOT_FOUND,
        AMQP.ACCESS_REFUSED);
  }

  /** Removes what a bridge has declared at its source. */
  public static CompletableFuture<?> remove(Context context, BridgeSpec spec, Leftovers what) {
    From from = spec.source();
    From.Binding binding = from.binding();
    if (binding == null && !spec.options().isNumbered()) {
      return CompletableFuture.completedFuture(null);
    }
    return context
        .connections()
        .run(
            BridgeUri.anyOf(from.uris()),
            connection -> {
              if (binding != null) {
                attempt(
                    connection,
                    own ->
                        what == Leftovers.ALL
                            ? own.queueDelete(from.queue())
                            : own.queueUnbind(
                                from.queue(), binding.exchange(), binding.routingKey()));
              }
              if (what == Leftovers.ALL && knowsTransit(connection)) {
                endTransit(connection, TransitNames.name(context.broker(), spec));
              }
            });
  }

  private Opened opened() {
    return Objects.requireNonNull(opened);
  }

  private Listener listener() {
    return Objects.requireNonNull(listener);
  }

  @Override
  public boolean isExactlyOnce() {
    return !opened().queue.equals(from.queue());
  }

  @Override
  public void demand(boolean isWanted, long room) {
    followCatalog();
    if (isFull && unreadNanos + System.nanoTime() - fullSinceNanos > MAX_UNREAD_NANOS) {
      prefetch.isLimited = true;
      onLost("its messages are too large for the prefetch, which is lowered now");
      return;
    }
    checkSource();
    String tag = consumerTag;
    if (isChanging || isClosed) {
      return;
    } else if (tag == null && isWanted && room > 0) {
      String queue = opened().queue;
      change(
          channel ->
              channel.basicConsume(
                  queue,
                  false,
                  from.consumerTag(),
                  false,
                  false,
                  from.consumerArguments(),
                  new Reader(channel)));
    } else if (tag != null && !isWanted) {
      change(
          channel -> {
            channel.basicCancel(tag);
            return "";
          });
    }
  }

  /** The consumer of a transit queue does not learn that the source is deleted. */
  private void checkSource() {
    if (isExactlyOnce()
        && !isChecking
        && !isClosed
        && System.nanoTime() - checkedNanos > CHECK_NANOS) {
      isChecking = true;
      request(
          channel -> findQueue(channel.getConnection(), from.queue(), from.queueArguments()),
          ready -> {
            isChecking = false;
            checkedNanos = System.nanoTime();
          });
    }
  }

  /**
   * @param request returns the tag of the consumer; empty without one
   */
  private void change(Request<String> request) {
    isChanging = true;
    request(
        request,
        tag -> {
          isChanging = false;
          consumerTag = tag.isEmpty() ? null : tag;
          listener().onConsumerChanged();
        });
  }

  @Override
  public boolean isConsuming() {
    return isChanging || consumerTag != null;
  }

  /** The client calls it on the loop. */
  private final class Reader extends DefaultConsumer {
    Reader(Channel channel) {
      super(channel);
    }

    @Override
    public void handleDelivery(
        String tag, Envelope envelope, AMQP.BasicProperties none, byte[] body) {
      ByteString read = properties;
      properties = null;
      if (isClosed || read == null || !context.loop().inEventLoop()) {
        context.post(() -> onLost("the channel has ended"));
        return;
      }
      Message message =
          Message.newBuilder()
              .setExchange(envelope.getExchange())
              .setRoutingKey(envelope.getRoutingKey())
              .setProperties(read)
              .setBody(UnsafeByteOperations.unsafeWrap(body))
              .build();
      Parcel parcel = new Parcel(envelope.getDeliveryTag(), message, envelope.isRedeliver(), null);
      if (parcel.isRedelivered() && isExactlyOnce()) { // what the transit queue has counted
        parcel.editHeaders(headers -> headers.remove("x-delivery-count"));
      }
      unacked.add(parcel.tag());
      prefetch.largestBytes = Math.max(prefetch.largestBytes, parcel.bytes());
      addBytes(parcel.bytes());
      listener().onDelivery(parcel);
    }

    @Override
    public void handleCancel(String tag) {
      context.post(() -> onLost("the broker has cancelled the consumer; the queue may be deleted"));
    }
  }

  private void addBytes(long more) {
    bytes += more;
    boolean isNowFull = unacked.size() > 1 && bytes > context.windowBytes().getAsLong();
    if (isNowFull != isFull) {
      isFull = isNowFull;
      long now = System.nanoTime();
      Socket socket = opened().socket;
      if (!isFull) {
        unreadNanos = socket.isShared() ? unreadNanos + now - fullSinceNanos : 0;
      }
      fullSinceNanos = now;
      socket.setFull(this, isFull);
    }
  }

  /** One frame acks all that have no unacknowledged delivery before them. */
  @Override
  public void ack(List<Parcel> parcels) {
    parcels.forEach(this::forget);
    long oldest = unacked.isEmpty() ? Long.MAX_VALUE : unacked.iterator().next();
    long last = 0;
    try {
      for (Parcel parcel : parcels) {
        if (parcel.tag() < oldest) {
          last = Math.max(last, parcel.tag());
        } else {
          channel().basicAck(parcel.tag(), false);
        }
      }
      if (last > 0) {
        channel().basicAck(last, true);
      }
    } catch (IOException | ShutdownSignalException e) {
      context.post(() -> onLost(Connections.reason(e)));
    }
  }

  @Override
  public void reject(Parcel parcel) {
    forget(parcel);
    try {
      channel().basicReject(parcel.tag(), false);
    } catch (IOException | ShutdownSignalException e) {
      context.post(() -> onLost(Connections.reason(e)));
    }
  }

  private void forget(Parcel parcel) {
    unacked.remove(parcel.tag());
    addBytes(-parcel.bytes());
  }

  @Override
  void onLost(String reason) {
    listener().onLost(reason);
  }

  @Override
  public CompletableFuture<Void> close() {
    Opened was = opened;
    if (was == null) {
      return closeChannel();
    }
    was.socket.setFull(this, false);
    was.socket.stopReading(channel().getChannelNumber(), propertyReader);
    return closeChannel();
  }
}
