package io.quorate.bridge.amqp091;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Command;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.bridge.Destination.Protection;
import io.quorate.bridge.From;
import io.quorate.bridge.HeldMemory;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.Returns;
import io.quorate.bridge.Source;
import io.quorate.bridge.StreamPlace;
import io.quorate.bridge.To;
import io.quorate.bridge.TransitNames;
import io.quorate.bridge.amqp10.QueueAddress;
import io.quorate.bridge.amqp10.QueueInquiry;
import io.quorate.bridge.amqp10.StandIn;
import io.quorate.bridge.remote.Connections;
import io.quorate.bridge.remote.Declarations;
import io.quorate.bridge.remote.Socket;
import io.quorate.frontend.core.Purpose;
import io.quorate.frontend.core.StreamOptions;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.TransitQueue;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.system.PlainText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes a queue of another broker. AMQP's prefetch counts messages, so the socket is not read
 * while the source has too many bytes. Brokers close a socket that stays unread; before that, the
 * source starts again with a prefetch that suits the size of its messages.
 */
public final class RemoteSource extends RemoteEnd implements Source {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteSource.class);

  private static final long MAX_UNREAD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long COUNT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Checks take at most this part of the time of a connection's thread, which bridges share. */
  private static final int CHECK_SHARE = 10;

  private static final String FROM_VERSION_4 = "[4-9]|\\d\\d";

  private static final int MAX_PREFETCH = 65_535;

  private static final long MAX_POLL_PAUSE_MS = 200;

  /** What the sources of one bridge have learnt. */
  public static final class Prefetch {
    private long largestBytes = 1;
    private boolean isLimited;
  }

  /** Whether the queue is to be spared: see {@link Hooks.Polling#IF_AUTO_DELETE}. */
  private enum Sparing {
    NO,
    YES,
    /** No declaration tells it. */
    INQUIRE
  }

  /**
   * @param prefetch the highest one that suits the limit of the bridge and the size of its messages
   */
  private record Opened(
      Socket socket, String queue, long ready, int prefetch, boolean isStream, Sparing sparing) {}

  private final BridgeSpec spec;
  private final From from;
  private final Prefetch prefetch;
  private final StreamPlace place;
  private final HeldMemory memory;
  private final StandIn standIn;
  private final Content content = new Content();

  /** In the order of their tags. */
  private final Set<Long> unacked = new LinkedHashSet<>();

  private @Nullable Listener listener;
  private @Nullable Opened opened;

  /** Stays open for an auto-delete queue, since the user may not even declare it passively. */
  private @Nullable QueueInquiry inquiry;

  private boolean isSpared;

  /** Whether it has a consumer of an auto-delete queue, or is starting one. */
  private boolean hasJoined;

  /** The inquiry has failed. Polling deletes no queue, and needs no counts. */
  private boolean mayBeAutoDelete;

  private @Nullable String consumerTag;
  private boolean isEnding;
  private boolean isChanging;
  private boolean isChecking;
  private boolean isPollPaused;
  private long pollPauseMs;
  private long checkAtNanos = System.nanoTime() + CHECK_NANOS;
  private long countAtNanos = System.nanoTime();
  private int wantedPrefetch;
  private int consumerPrefetch;
  private int kept;
  private int keptBeforeConsumer;
  private long bytes;
  private boolean isFull;
  private long fullSinceNanos;
  private long unreadNanos;

  public RemoteSource(
      Context context,
      BridgeSpec spec,
      Hooks hooks,
      Prefetch prefetch,
      StreamPlace place,
      HeldMemory memory,
      StandIn standIn) {
    super(context, context.network().choose(spec.source().uris()), hooks);
    this.spec = spec;
    this.from = spec.source();
    this.prefetch = prefetch;
    this.place = place;
    this.memory = memory;
    this.standIn = standIn;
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
          place.setStream(result.isStream);
          result.socket.readProperties(channel().getChannelNumber(), content);
          if (result.sparing == Sparing.INQUIRE) {
            inquire();
          } else {
            onOpen(result.sparing == Sparing.YES);
          }
        });
  }

  private void inquire() {
    QueueAddress queue = QueueAddress.ofAmqp091(address(), from.queue());
    inquiry = QueueInquiry.connect(context, queue, this::onInquiryLost);
    inquiry.ask(answer -> onOpen(answer.isAutoDelete()), this::onInquiryLost);
  }

  /** A user may be limited to one connection, a proxy to AMQP 0-9-1, or a broker by an alarm. */
  private void onInquiryLost(String reason) {
    if (isSpared) {
      onLost("cannot count the consumers of the auto-delete queue over AMQP 1.0: " + reason);
    } else if (!isClosed) {
      String text = "%s polls its source, since it cannot ask whether that is auto-delete: %s";
      LOG.warn("{}", PlainText.printable(text.formatted(spec.key(), reason)));
      mayBeAutoDelete = true;
      onOpen(false);
    }
  }

  private void onOpen(boolean isAutoDelete) {
    isSpared = isAutoDelete;
    if (!isSpared) {
      closeInquiry();
    }
    listener().onOpen(opened().ready, 0);
  }

  private void closeInquiry() {
    if (inquiry != null) {
      inquiry.close();
      inquiry = null;
    }
  }

  private Opened setUp(Channel channel, Protection protection, long most) throws IOException {
    Connection connection = channel.getConnection();
    long ready = declare(connection, from);
    long limit = spec.options().limit();
    if (limit == BridgeSpec.Options.QUEUE_LENGTH && ready < 0) {
      throw new IOException("the user may not ask for the length of the queue");
    }

    long wanted = limit == BridgeSpec.Options.QUEUE_LENGTH ? ready : limit < 0 ? most : limit;
    int highest = (int) Math.max(1, Math.min(most, wanted));
    String transit = TransitNames.name(context.broker(), spec);
    boolean isNumbered = spec.options().isNumbered() && protection != Protection.NONE;
    if (knowsTransit(connection)) {
      if (isNumbered && beginTransit(connection, transit)) {
        return new Opened(shared().socket(), transit, ready, highest, false, Sparing.NO);
      } else if (spec.key().kind().equals(Bridges.SHOVEL) || hooks.followsCatalog()) {
        endTransit(connection, transit); // of an earlier definition of a shovel or an exchange link
      }
    }
    boolean isStream = place.mayBeStream() && isStream(connection, from);
    Sparing sparing = isStream ? Sparing.NO : sparing(connection);
    return new Opened(shared().socket(), from.queue(), ready, highest, isStream, sparing);
  }

  private Sparing sparing(Connection connection) throws IOException {
    if (hooks.polling() != Hooks.Polling.IF_AUTO_DELETE
        || from.binding() != null
        || !isRabbitMq(connection, "\\d+")) {
      return Sparing.NO;
    }
    return switch (Declarations.difference(connection, from.queue())) {
      case Declarations.AUTO_DELETE -> Sparing.YES;
      case "" -> isRabbitMq(connection, FROM_VERSION_4) ? Sparing.INQUIRE : Sparing.NO;
      default -> Sparing.NO;
    };
  }

  /** Declares and binds the queue, so that it collects messages. Completes on the loop. */
  public static CompletableFuture<?> collect(Context context, From from, StreamPlace place) {
    return context
        .connections()
        .call(
            context.network().choose(from.uris()),
            connection -> {
              declare(connection, from);
              return place.mayBeStream() && isStream(connection, from);
            })
        .thenAcceptAsync(place::setStream, context::post);
  }

  private static long declare(Connection connection, From from) throws IOException {
    long ready = findQueue(connection, from.queue(), from.queueArguments());
    From.Binding binding = from.binding();
    if (binding != null) {
      attempt(
          connection, own -> own.queueBind(from.queue(), binding.exchange(), binding.routingKey()));
    }
    return ready;
  }

  /**
   * AMQP does not tell the type of a queue, and a copy of a record has its header too. But RabbitMQ
   * and Quorate refuse an offset for any other queue.
   */
  private static boolean isStream(Connection connection, From from) throws IOException {
    return isRabbitMq(connection, "3\\.1[1-9]|" + FROM_VERSION_4)
        ? tryOffset(connection, from.queue()).isEmpty()
        : from.consumerArguments().containsKey(StreamOptions.OFFSET);
  }

  /**
   * Whether it may be a quorum queue of RabbitMQ 4, whose {@code x-expires} no declaration renews.
   * The refusal of an offset ends with the type, unless a long name has cut that off. Blocks.
   */
  public static boolean ignoresDeclarations(Connection connection, String queue)
      throws IOException {
    if (knowsTransit(connection) || !isRabbitMq(connection, FROM_VERSION_4)) {
      return false;
    }
    String refusal = tryOffset(connection, queue);
    return refusal.endsWith("rabbit_quorum_queue")
        || (refusal.endsWith("...") && Declarations.difference(connection, queue).startsWith("x-"));
  }

  /** Restarts the time of {@code x-expires}. Blocks. */
  public static boolean renew(Connection connection, String queue) throws IOException {
    attempt(connection, own -> own.queueDeclarePassive(queue));
    return true;
  }

  private static boolean isRabbitMq(Connection connection, String versions) {
    Map<String, Object> server = connection.getServerProperties();
    return (server.get("product") + " " + server.get("version"))
        .matches(".*RabbitMQ (" + versions + ")\\..*");
  }

  /** Returns why the broker refuses an offset for the queue; empty for a stream. */
  private static String tryOffset(Connection connection, String queue) throws IOException {
    try {
      attempt(
          connection,
          own -> {
            own.basicQos(1);
            return own.basicConsume(
                queue, false, Map.of(StreamOptions.OFFSET, "next"), new DefaultConsumer(own));
          });
      return "";
    } catch (IOException e) {
      if (Connections.reason(e).contains(StreamOptions.OFFSET)) {
        return Connections.reason(e);
      }
      throw e;
    }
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
  public static CompletableFuture<?> remove(Context context, BridgeSpec spec, Set<Leftover> what) {
    From from = spec.source();
    From.Binding binding = from.binding();
    if (binding == null && !spec.options().isNumbered()) {
      return CompletableFuture.completedFuture(null);
    }
    return context
        .connections()
        .run(
            context.network().choose(from.uris()),
            connection -> {
              if (binding != null && what.contains(Leftover.QUEUE)) {
                attempt(connection, own -> own.queueDelete(from.queue()));
              } else if (binding != null && what.contains(Leftover.BINDING)) {
                attempt(
                    connection,
                    own -> own.queueUnbind(from.queue(), binding.exchange(), binding.routingKey()));
              }
              if (what.contains(Leftover.TRANSIT) && knowsTransit(connection)) {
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
  public boolean countsReturns() {
    return !isExactlyOnce() && !isReadAsStream();
  }

  /** A Quorate stores the offset of a named consumer itself, and refuses the name for a queue. */
  private boolean isReadAsStream() {
    return opened().isStream
        || (from.consumerArguments().containsKey(StreamOptions.CONSUMER)
            && knowsTransit(channel().getConnection()));
  }

  @Override
  public void setPrefetch(int messages) {
    wantedPrefetch = Math.min(messages, opened().prefetch);
  }

  @Override
  public void onEnding() {
    isEnding = true;
  }

  @Override
  public void demand(boolean isWanted, long room) {
    followCatalog();
    content.reserve();
    if (isFull && unreadNanos + System.nanoTime() - fullSinceNanos > MAX_UNREAD_NANOS) {
      prefetch.isLimited = true;
      listener().onInterrupted();
      return;
    }
    checkSource();
    String tag = consumerTag;
    if (isChanging || isClosed) {
      return;
    } else if (tag == null && isWanted && room > 0) {
      if (mayBeAutoDelete || hooks.polling() == Hooks.Polling.NOW) {
        poll();
      } else if (isSpared) {
        pollOrJoin();
      } else {
        startConsumer(null);
      }
    } else if (tag != null && isWanted && needsMorePrefetch()) {
      startConsumer(tag);
    } else if (tag != null && !isWanted) {
      if (!isSpared || !hooks.takesBacklog()) {
        cancel(tag);
      } else if (canCount() && !standIn.mayBeCounted()) {
        countThen(this::canLeave, counts -> leave(tag, counts));
      }
    }
  }

  /** An auto-delete queue ends with its last consumer, and so do its unacknowledged messages. */
  private boolean canLeave(QueueInquiry.Answer counts) {
    return counts.consumers() > 1 || (counts.ready() == 0 && unacked.isEmpty());
  }

  /**
   * Two bridges that leave together have counted each other. Those of one connection share its
   * thread, so one request counts again and cancels.
   */
  private void leave(String tag, QueueInquiry.Answer counts) {
    if (isEnding && counts.consumers() <= 1) {
      listener().onInterrupted(); // only close() keeps the queue and its bindings for a successor
      return;
    }
    if (inquiry != null || counts.consumers() <= 1) {
      cancel(tag);
      return;
    }
    change(
        channel -> {
          if (channel.consumerCount(from.queue()) <= 1) {
            return tag;
          }
          channel.basicCancel(tag);
          return "";
        });
  }

  private void cancel(String tag) {
    change(
        channel -> {
          channel.basicCancel(tag);
          return "";
        });
  }

  @Override
  public boolean holdsQueue() {
    return isSpared && isConsuming();
  }

  /** Beside another consumer the bridge consumes too, so that the queue outlasts that one. */
  private void pollOrJoin() {
    if (canCount()) {
      countThen(counts -> counts.consumers() > 0, counts -> startConsumer(null));
    } else {
      poll();
    }
  }

  /** No answer is read from a full socket. */
  private boolean canCount() {
    return !isFull && System.nanoTime() - countAtNanos >= 0;
  }

  /** Begins a change of the consumer if the counts of the queue allow it. Else it counts later. */
  private void countThen(
      Predicate<QueueInquiry.Answer> condition, Consumer<QueueInquiry.Answer> change) {
    long begunNanos = System.nanoTime();
    isChanging = true;
    Runnable countLater =
        () -> {
          isChanging = false;
          countAtNanos =
              begunNanos + Math.max(COUNT_NANOS, CHECK_SHARE * (System.nanoTime() - begunNanos));
          listener().onConsumerChanged();
        };
    Consumer<QueueInquiry.Answer> onCounted =
        counts -> {
          if (condition.test(counts)) {
            change.accept(counts);
          } else {
            countLater.run();
          }
        };
    if (inquiry != null) {
      inquiry.ask(onCounted, reason -> countLater.run());
    } else {
      request(
          channel -> {
            AMQP.Queue.DeclareOk ok = channel.queueDeclarePassive(from.queue());
            return new QueueInquiry.Answer(true, ok.getMessageCount(), ok.getConsumerCount());
          },
          onCounted);
    }
  }

  /**
   * Fetches one message. Its delivery causes the next step, and so the next poll. It does not use
   * the connection's thread, where the round trips of all bridges would add up.
   */
  private void poll() {
    if (isPollPaused || isSaturated()) {
      return;
    }
    isChanging = true;
    try {
      context.then(
          channel().asyncCompletableRpc(new AMQP.Basic.Get.Builder().queue(opened().queue).build()),
          this::onPolled,
          closed -> {}); // the channel's listener has the broker's reason
    } catch (IOException | ShutdownSignalException e) {
      context.post(() -> onLost(Connections.reason(e)));
    }
  }

  @Override
  public boolean isSaturated() {
    return isFull || unacked.size() - Math.min(MAX_KEPT, kept) >= wantedPrefetch;
  }

  private void onPolled(Command reply) {
    isChanging = false;
    if (reply.getMethod() instanceof AMQP.Basic.GetOk ok) {
      pollPauseMs = 0;
      receive(
          new Envelope(
              ok.getDeliveryTag(), ok.getRedelivered(), ok.getExchange(), ok.getRoutingKey()),
          reply.getContentBody());
    } else {
      pausePolls();
    }
  }

  private void pausePolls() {
    isPollPaused = true;
    pollPauseMs = Math.min(MAX_POLL_PAUSE_MS, 2 * pollPauseMs + 1);
    context
        .loop()
        .schedule(
            () -> {
              isPollPaused = false;
              listener().onConsumerChanged();
            },
            pollPauseMs,
            TimeUnit.MILLISECONDS);
  }

  private boolean needsMorePrefetch() {
    return wantedPrefetch > consumerPrefetch
        || (kept <= MAX_KEPT && 2 * (kept - keptBeforeConsumer) >= consumerPrefetch);
  }

  /**
   * The prefetch of a consumer is fixed, so a higher one needs a new consumer. A third stands in
   * between the two, since an auto-delete queue would end without one.
   */
  private void startConsumer(@Nullable String replaced) {
    hasJoined = isSpared;
    consumerPrefetch = wantedPrefetch;
    keptBeforeConsumer = kept;
    int count = Math.min(MAX_PREFETCH, wantedPrefetch + Math.min(MAX_KEPT, kept));
    Map<String, Object> arguments = new HashMap<>(from.consumerArguments());
    if (opened().isStream) {
      arguments.put(StreamOptions.OFFSET, place.begin());
    }
    change(
        channel -> {
          String interim = null;
          if (replaced != null) {
            interim = consume(channel, replaced + "~", 1, arguments);
            channel.basicCancel(replaced);
          }
          String tag = consume(channel, from.consumerTag(), count, arguments);
          if (interim != null) {
            channel.basicCancel(interim);
          }
          return tag;
        });
  }

  private String consume(Channel channel, String tag, int count, Map<String, Object> arguments)
      throws IOException {
    channel.basicQos(count);
    return channel.basicConsume(
        opened().queue, false, tag, false, false, arguments, new Reader(channel));
  }

  /**
   * No consumer learns that a binding is removed, or that the source of its transit queue is. Nor
   * that a cluster with the same name has ended the transit queue, which then gets no messages.
   */
  private void checkSource() {
    long begunNanos = System.nanoTime();
    if ((isExactlyOnce() || hooks.followsCatalog())
        && !isChecking
        && !isClosed
        && begunNanos - checkAtNanos > 0) {
      isChecking = true;
      String transit = isExactlyOnce() ? opened().queue : null;
      request(
          channel -> {
            hooks.repair(channel.getConnection());
            if (transit != null) {
              beginTransit(channel.getConnection(), transit);
            }
            return findQueue(channel.getConnection(), from.queue(), from.queueArguments());
          },
          ready -> {
            isChecking = false;
            checkAtNanos =
                begunNanos + Math.max(CHECK_NANOS, CHECK_SHARE * (System.nanoTime() - begunNanos));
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
          hasJoined &= consumerTag != null;
          listener().onConsumerChanged();
        });
  }

  @Override
  public boolean isConsuming() {
    return isChanging || consumerTag != null;
  }

  /**
   * The message that is arriving. A body that exceeds the window is read only with a reservation.
   */
  private final class Content implements Socket.Reader {
    @Nullable ByteString properties;
    ByteString largeBody = ByteString.EMPTY;
    long bodyBytes;
    boolean lacksMemory;

    @Override
    public boolean onHeader(ByteString read, long size) {
      properties = read;
      bodyBytes = size;
      if (isClosed || isTooLarge()) {
        return true;
      } else if (size <= context.windowBytes().getAsLong()) {
        return false;
      }
      prefetch.largestBytes = Math.max(prefetch.largestBytes, size);
      lacksMemory = true;
      reserve();
      return true;
    }

    boolean isTooLarge() {
      return bodyBytes > HeldMemory.MAX_MESSAGE_BYTES;
    }

    void reserve() {
      if (lacksMemory) {
        lacksMemory = !memory.reserve(bodyBytes);
        addBytes(0);
      }
    }

    @Override
    public void onBodyPart(ByteBuffer part) {
      if (!isClosed && !isTooLarge()) {
        largeBody = largeBody.concat(ByteString.copyFrom(part));
      }
    }

    ByteString takeBody(byte[] ofClient) {
      if (lacksMemory) { // it was in the last read from the socket
        lacksMemory = false;
        memory.add(bodyBytes);
      }
      ByteString body = largeBody.isEmpty() ? UnsafeByteOperations.unsafeWrap(ofClient) : largeBody;
      largeBody = ByteString.EMPTY;
      return body;
    }
  }

  /** The client calls it on the loop. */
  private final class Reader extends DefaultConsumer {
    Reader(Channel channel) {
      super(channel);
    }

    @Override
    public void handleDelivery(
        String tag, Envelope envelope, AMQP.BasicProperties none, byte[] body) {
      receive(envelope, body);
    }

    @Override
    public void handleCancel(String tag) {
      context.post(
          () -> {
            hasJoined = false;
            onLost("the broker has cancelled the consumer; the queue may be deleted");
          });
    }
  }

  private void receive(Envelope envelope, byte[] body) {
    ByteString read = content.properties;
    content.properties = null;
    if (isClosed || read == null || !context.loop().inEventLoop()) {
      context.post(() -> onLost("the channel has ended"));
      return;
    }
    Message message =
        Message.newBuilder()
            .setExchange(envelope.getExchange())
            .setRoutingKey(envelope.getRoutingKey())
            .setProperties(read)
            .setBody(content.takeBody(body))
            .build();
    Parcel parcel = new Parcel(envelope.getDeliveryTag(), message, envelope.isRedeliver(), null);
    if (parcel.isRedelivered() && isExactlyOnce()) { // what the transit queue has counted
      parcel.editHeaders(headers -> headers.remove("x-delivery-count"));
    }
    unacked.add(parcel.tag());
    prefetch.largestBytes = Math.max(prefetch.largestBytes, parcel.bytes());
    addBytes(parcel.bytes());
    deliver(parcel);
  }

  private void deliver(Parcel parcel) {
    if (parcel.isRedelivered()
        && Returns.COUNTS.stream().anyMatch(name -> parcel.originalHeader(name) != null)) {
      parcel.setRequeues(1);
    }
    StreamPlace.Verdict verdict =
        opened().isStream
            ? place.onDelivery(parcel, parcel.originalHeader(StreamOptions.OFFSET))
            : StreamPlace.Verdict.FORWARD;
    if (verdict == StreamPlace.Verdict.REOPEN) {
      listener().onInterrupted();
    } else if (verdict == StreamPlace.Verdict.SKIP) {
      memory.dropArriving();
      ack(List.of(parcel));
    } else if (content.isTooLarge()) {
      listener()
          .onTooLarge(
              parcel,
              "expected at most %d bytes, got %d"
                  .formatted(HeldMemory.MAX_MESSAGE_BYTES, content.bodyBytes));
    } else {
      listener().onDelivery(parcel);
    }
  }

  private void addBytes(long more) {
    bytes += more;
    boolean isNowFull =
        content.lacksMemory
            || (unacked.size() - kept > 1 && bytes > context.windowBytes().getAsLong());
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

  @Override
  public boolean keep(Parcel parcel) {
    if (isReadAsStream()) {
      return false;
    }
    kept++;
    addBytes(-parcel.bytes());
    return true;
  }

  /**
   * A queue of Quorate could drop the new message as a duplicate, and CC would route it elsewhere
   * too.
   */
  @Override
  public @Nullable Destination wayBack(Parcel parcel) {

    return knowsTransit(channel().getConnection())
            || parcel.originalHeader("CC") != null
            || !spec.canLoseRoute(parcel.original(), from.queue())
        ? null
        : new RemoteDestination(
            context, To.queue(List.of(address()), from.queue(), Purpose.FORWARD), Hooks.NONE);
  }

  private void forget(Parcel parcel) {
    place.onDone(parcel);
    unacked.remove(parcel.tag());
    addBytes(-parcel.bytes());
  }

  @Override
  void onLost(String reason) {
    listener().onLost(reason);
  }

  @Override
  public CompletableFuture<Void> close() {
    closeInquiry();
    Opened was = opened;
    if (was == null) {
      return closeChannel();
    }
    was.socket.setFull(this, false);
    content.largeBody = ByteString.EMPTY;
    // Until the channel has ended, the bodies that are still on their way are dropped unread.
    int number = channel().getChannelNumber();
    // Without our consumer the queue may be a new one, and a first consumer would endanger that.
    CompletableFuture<Void> closed =
        hasJoined && channel().isOpen()
            ? standIn.replace(
                QueueAddress.ofAmqp091(address(), from.queue()), this::closeChannelAfter)
            : closeChannel();
    return closed.thenRun(() -> context.post(() -> was.socket.stopReading(number, content)));
  }
}
