package io.quorate.bridge.amqp10;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.bridge.Destination.Protection;
import io.quorate.bridge.From;
import io.quorate.bridge.HeldMemory;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.RemoteTrash;
import io.quorate.bridge.Source;
import io.quorate.bridge.StreamPlace;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.consuming.StreamOptions;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.HeaderValues;
import io.quorate.message.v1.Message;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.qpid.protonj2.buffer.ProtonBuffer;
import org.apache.qpid.protonj2.engine.IncomingDelivery;
import org.apache.qpid.protonj2.engine.Receiver;
import org.apache.qpid.protonj2.engine.Session;
import org.apache.qpid.protonj2.types.Symbol;
import org.apache.qpid.protonj2.types.UnknownDescribedType;
import org.apache.qpid.protonj2.types.messaging.Accepted;
import org.apache.qpid.protonj2.types.messaging.Rejected;
import org.apache.qpid.protonj2.types.messaging.Released;
import org.apache.qpid.protonj2.types.messaging.Target;
import org.apache.qpid.protonj2.types.transport.DeliveryState;
import org.apache.qpid.protonj2.types.transport.SenderSettleMode;
import org.jspecify.annotations.Nullable;

/**
 * Receives from an address of another broker. Credit counts messages, so deliveries stay unread
 * while the source has too many bytes, which closes the session's window.
 */
public final class Amqp10Source implements Source {

  private static final Symbol OFFSET_FILTER = Symbol.valueOf("rabbitmq:stream-offset-spec");

  private final Context context;
  private final From from;
  private final BridgeSpec spec;
  private final StreamPlace place;
  private final HeldMemory memory;
  private final Peer peer;
  private final @Nullable Consumer<QueueAddress> onAutoDelete;
  private final Queue<IncomingDelivery> unread = new ArrayDeque<>();
  private final Map<Parcel, IncomingDelivery> unsettled = new HashMap<>();

  private @Nullable Listener listener;
  private @Nullable Receiver receiver;

  /** What has been read of the first unread delivery. */
  private ByteString begun = ByteString.EMPTY;

  private long reservedBytes;
  private int kept;
  private boolean isClosed;
  private boolean isTooLarge;
  private long bytes;
  private long deliveries;
  private boolean isWanted;

  /**
   * @param onAutoDelete is told instead of attaching to such a queue, which would end with the
   *     link; null to attach to any queue
   */
  public Amqp10Source(
      Context context,
      BridgeSpec spec,
      StreamPlace place,
      HeldMemory memory,
      @Nullable Consumer<QueueAddress> onAutoDelete) {
    this.onAutoDelete = onAutoDelete;
    this.context = context;
    this.spec = spec;
    this.from = spec.source();
    this.place = place;
    this.memory = memory;
    this.peer =
        new Peer(context, context.network().choose(from.uris()), (condition, why) -> onFailed(why));
  }

  /** RabbitMQ ends the session like this at a message that it cannot convert to AMQP 1.0. */
  private void onFailed(String reason) {
    if (reason.contains("amqp:internal-error: Session error")) {
      listener().onUndeliverable(reason);
    } else {
      listener().onLost(reason);
    }
  }

  private Listener listener() {
    return Objects.requireNonNull(listener);
  }

  @Override
  public void open(Listener events, Protection protection) {
    listener = events;
    peer.open(session -> session.openHandler(begun -> peer.attempt(() -> inquire(begun))));
  }

  private void inquire(Session session) {
    // These brokers take a plain name for a queue.
    String address = from.queue().startsWith("/") ? from.queue() : Addresses.ofQueue(from.queue());
    QueueAddress queue = QueueAddress.ofAmqp10(peer.uri, address);
    Consumer<QueueAddress> handOver = onAutoDelete;
    if (handOver == null || queue == null || !QueueInquiry.isAnswered(session)) {
      attach(session);
      return;
    }
    QueueInquiry inquiry = new QueueInquiry(context, peer, queue);
    inquiry.attach(session);
    inquiry.ask(
        answer -> {
          if (answer.isAutoDelete()) {
            handOver.accept(queue);
            listener().onInterrupted();
          } else {
            attach(session);
          }
        },
        reason -> peer.lose(null, "cannot ask whether the queue is auto-delete: " + reason));
  }

  private void attach(Session session) {
    peer.attach(
        link(session),
        () -> {
          if (!isClosed) {
            place.setStream(place.mayBeStream() && isStream());
            listener().onOpen(0, 0);
          }
        });
  }

  /** Whether the address is one of a queue or a stream in RabbitMQ or Quorate. */
  private boolean namesQueue() {
    return from.queue().startsWith("/queues/") || from.queue().startsWith("/amq/queue/");
  }

  private boolean isQuorate() {
    return Peer.isQuorate(Objects.requireNonNull(receiver));
  }

  /**
   * RabbitMQ confirms the filter for any queue, but offers filter expressions only for a stream.
   */
  private boolean isStream() {
    Receiver link = Objects.requireNonNull(receiver);
    Map<Symbol, Object> filters = link.getRemoteSource().getFilter();
    return filters != null
        && filters.containsKey(OFFSET_FILTER)
        && (isQuorate()
            || Symbol.valueOf("copy").equals(link.getRemoteSource().getDistributionMode())
            || Arrays.toString(link.getRemoteOfferedCapabilities()).contains("AMQP_FILTEX"));
  }

  private Receiver link(Session session) {
    String name = from.consumerTag().isEmpty() ? "shovel-" + UUID.randomUUID() : from.consumerTag();
    var source = new org.apache.qpid.protonj2.types.messaging.Source().setAddress(from.queue());
    if (place.mayBeStream() && namesQueue()) {
      source.setFilter(
          Map.of(OFFSET_FILTER, new UnknownDescribedType(OFFSET_FILTER, place.begin())));
    }
    receiver =
        session
            .receiver(name)
            .setSource(source)
            .setTarget(new Target())
            .setSenderSettleMode(SenderSettleMode.UNSETTLED)
            .deliveryReadHandler(this::onFrame)
            .deliveryAbortedHandler(this::onFrame);
    return receiver;
  }

  private void onFrame(IncomingDelivery delivery) {
    if (delivery.getLinkedResource() == null) {
      delivery.setLinkedResource(this);
      unread.add(delivery);
    }
    peer.attempt(this::read);
  }

  private void read() {
    IncomingDelivery next;
    while (!isClosed
        && (next = unread.peek()) != null
        && bytes < context.windowBytes().getAsLong()) {
      if (!next.isAborted() && next.available() > 0) {
        if (!readPart(next)) {
          return;
        }
      }
      if (next.isPartial() && !next.isAborted()) {
        return;
      }
      ByteString whole = begun;
      begun = ByteString.EMPTY;
      reservedBytes = 0;
      unread.remove();
      if (next.isAborted()) {
        memory.dropArriving();
        next.settle();
      } else {
        deliver(next, whole);
      }
      isTooLarge = false;
    }
  }

  /** Returns false if it has to wait for memory. The size of a message is not announced. */
  private boolean readPart(IncomingDelivery delivery) {
    long size = (long) begun.size() + delivery.available();
    isTooLarge |= size > HeldMemory.MAX_MESSAGE_BYTES;
    if (!isTooLarge && size > context.windowBytes().getAsLong()) {
      if (!memory.reserve(size - reservedBytes)) {
        return false;
      }
      reservedBytes = size;
    }
    ProtonBuffer part = delivery.readAll();
    if (!isTooLarge) {
      begun = begun.concat(UnsafeByteOperations.unsafeWrap(Peer.bytes(part)));
    }
    return true;
  }

  private void deliver(IncomingDelivery delivery, ByteString payload) {
    Amqp10Message read = null;
    String problem = "expected at most " + HeldMemory.MAX_MESSAGE_BYTES + " bytes";
    Message message = Message.getDefaultInstance();
    try {
      if (!isTooLarge) {
        Amqp10Message sections =
            Amqp10Message.read(payload, context.frontend().settings().size(AmqpSettings.FRAME_MAX));
        message = toMessage(sections);
        read = sections;
      }
    } catch (RuntimeException e) {
      problem = Context.reason(e);
    }
    Parcel parcel = new Parcel(deliveries++, message, false, null);
    unsettled.put(parcel, delivery);
    bytes += parcel.bytes();
    parcel.setRequeues(wasReturned(read) ? 1 : 0);
    if (isTooLarge) {
      listener().onTooLarge(parcel, problem);
      return;
    } else if (read == null) {
      listener().onUnreadable(parcel, problem);
      return;
    }
    switch (place.onDelivery(
        parcel,
        place.isStream() ? HeaderValues.toBasic(read.annotation(StreamOptions.OFFSET)) : null)) {
      case FORWARD -> listener().onDelivery(parcel);
      case REOPEN -> listener().onInterrupted();
      case SKIP -> {
        memory.dropArriving();
        ack(List.of(parcel));
      }
    }
  }

  /**
   * RabbitMQ counts a released delivery without saying so. An unreadable one may have been
   * returned.
   */
  private boolean wasReturned(@Nullable Amqp10Message read) {
    return read == null
        || read.header().deliveryCount() > 0
        || (namesQueue() && !read.header().firstAcquirer());
  }

  private static Message toMessage(Amqp10Message read) {
    return Message.newBuilder()
        .setFormat(Message.Format.AMQP_1_0)
        .setExchange(name(read.annotation("x-exchange")))
        .setRoutingKey(name(read.annotation("x-routing-key")))
        .setProperties(read.sections())
        .setBody(read.body())
        .build();
  }

  /** Consumers of AMQP 0-9-1 cannot receive a name of more than 255 bytes. */
  private static String name(@Nullable Object annotation) {
    return Objects.requireNonNullElse(
        annotation instanceof String text ? BasicFormat.shortText(text) : null, "");
  }

  @Override
  public String uri() {
    return peer.uri.toString();
  }

  @Override
  public boolean isExactlyOnce() {
    return false;
  }

  @Override
  public void demand(boolean wanted, long room) {
    isWanted = wanted;
    Receiver link = Objects.requireNonNull(receiver);
    long more = room - link.getCredit() - unread.size() - Math.max(0, kept - MAX_KEPT);
    if (wanted && more > 0 && more >= link.getCredit() / 4) {
      peer.attempt(() -> link.addCredit((int) more));
    }
    peer.attempt(this::read);
  }

  @Override
  public boolean isSaturated() {
    return bytes >= context.windowBytes().getAsLong();
  }

  /** What is left of its credit can bring deliveries, which {@link #close} gives back. */
  @Override
  public boolean isConsuming() {
    return isWanted;
  }

  @Override
  public void ack(List<Parcel> parcels) {
    parcels.forEach(parcel -> settle(parcel, Accepted.getInstance()));
    parcels.forEach(place::onDone);
  }

  @Override
  public void reject(Parcel parcel) {
    settle(parcel, new Rejected());
    place.onDone(parcel);
  }

  @Override
  public CompletableFuture<?> trash(List<Parcel> parcels) {
    CompletableFuture<Void> copied =
        place.isStream()
            ? CompletableFuture.completedFuture(null)
            : RemoteTrash.keep(context, spec.key(), parcels);
    return copied.thenRun(
        () -> {
          if (!isClosed) {
            ack(parcels);
          }
        });
  }

  @Override
  public boolean countsReturns() {
    return !place.isStream();
  }

  @Override
  public boolean keep(Parcel parcel) {
    if (place.isStream()) {
      return false;
    }
    kept++;
    bytes -= parcel.bytes();
    return true;
  }

  /**
   * Another address could be a topic, and a queue of Quorate could drop the new message as a
   * duplicate.
   */
  @Override
  public @Nullable Destination wayBack(Parcel parcel) {
    return namesQueue()
            && !isQuorate()
            && spec.canLoseRoute(parcel.original(), from.queue())
            && Amqp10Message.read(parcel.original().getProperties()).annotation("x-cc") == null
        ? new Amqp10Destination(
            context,
            new Amqp10Target(List.of(peer.uri), from.queue(), Map.of(), Map.of(), Map.of(), false))
        : null;
  }

  private void settle(Parcel parcel, DeliveryState outcome) {
    IncomingDelivery delivery = Objects.requireNonNull(unsettled.remove(parcel));
    bytes -= parcel.bytes();
    peer.attempt(() -> delivery.disposition(outcome, true));
  }

  @Override
  public CompletableFuture<Void> close() {
    isClosed = true;
    // With credit left, a released message would come again at once, and be returned twice.
    if (receiver != null && receiver.getCredit() == 0) {
      List.copyOf(unsettled.keySet()).forEach(parcel -> settle(parcel, Released.getInstance()));
    }
    return peer.close();
  }
}
