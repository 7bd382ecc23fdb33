package io.quorate.bridge.amqp10;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination.Protection;
import io.quorate.bridge.From;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.Source;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.message.v1.Message;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.qpid.protonj2.engine.IncomingDelivery;
import org.apache.qpid.protonj2.engine.Receiver;
import org.apache.qpid.protonj2.engine.Session;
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

  private static final int MAX_MESSAGE_BYTES = 128 << 20;

  private final Context context;
  private final From from;
  private final Peer peer;
  private final Queue<IncomingDelivery> unread = new ArrayDeque<>();
  private final Map<Parcel, IncomingDelivery> unsettled = new HashMap<>();

  private @Nullable Listener listener;
  private @Nullable Receiver receiver;

  /** What has been read of the first unread delivery. */
  private ByteString begun = ByteString.EMPTY;

  private boolean isTooLarge;
  private long bytes;
  private long deliveries;
  private boolean isWanted;

  public Amqp10Source(Context context, From from) {
    this.context = context;
    this.from = from;
    this.peer =
        new Peer(context, BridgeUri.anyOf(from.uris()), (condition, why) -> listener().onLost(why));
  }

  private Listener listener() {
    return Objects.requireNonNull(listener);
  }

  @Override
  public void open(Listener events, Protection protection) {
    listener = events;
    peer.open(this::link, () -> events.onOpen(0, 0));
  }

  private Receiver link(Session session) {
    String name = from.consumerTag().isEmpty() ? "shovel-" + UUID.randomUUID() : from.consumerTag();
    receiver =
        session
            .receiver(name)
            .setSource(
                new org.apache.qpid.protonj2.types.messaging.Source().setAddress(from.queue()))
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
    while ((next = unread.peek()) != null && bytes < context.windowBytes().getAsLong()) {
      if (!next.isAborted() && next.available() > 0) {
        begun = begun.concat(UnsafeByteOperations.unsafeWrap(Peer.bytes(next.readAll())));
      }
      if (begun.size() > MAX_MESSAGE_BYTES) {
        begun = ByteString.EMPTY;
        isTooLarge = true;
      }
      if (next.isPartial() && !next.isAborted()) {
        return;
      }
      ByteString whole = begun;
      begun = ByteString.EMPTY;
      unread.remove();
      if (next.isAborted()) {
        next.settle();
      } else {
        deliver(next, whole);
      }
      isTooLarge = false;
    }
  }

  private void deliver(IncomingDelivery delivery, ByteString payload) {
    Message message = Message.getDefaultInstance();
    String problem = isTooLarge ? "it has more than " + MAX_MESSAGE_BYTES + " bytes" : null;
    try {
      message = isTooLarge ? message : toMessage(Amqp10Message.read(payload));
    } catch (RuntimeException e) {
      problem = Context.reason(e);
    }
    Parcel parcel = new Parcel(deliveries++, message, false, null);
    unsettled.put(parcel, delivery);
    bytes += parcel.bytes();
    if (problem == null) {
      listener().onDelivery(parcel);
    } else {
      listener().onUnreadable(parcel, problem);
    }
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
    long more = room - link.getCredit() - unread.size();
    if (wanted && more > 0 && more >= link.getCredit() / 4) {
      peer.attempt(() -> link.addCredit((int) more));
    }
    peer.attempt(this::read);
  }

  /** What is left of its credit can bring deliveries, which {@link #close} gives back. */
  @Override
  public boolean isConsuming() {
    return isWanted;
  }

  @Override
  public void ack(List<Parcel> parcels) {
    parcels.forEach(parcel -> settle(parcel, Accepted.getInstance()));
  }

  @Override
  public void reject(Parcel parcel) {
    settle(parcel, new Rejected());
  }

  private void settle(Parcel parcel, DeliveryState outcome) {
    IncomingDelivery delivery = Objects.requireNonNull(unsettled.remove(parcel));
    bytes -= parcel.bytes();
    peer.attempt(() -> delivery.disposition(outcome, true));
  }

  @Override
  public CompletableFuture<Void> close() {
    List.copyOf(unsettled.keySet()).forEach(parcel -> settle(parcel, Released.getInstance()));
    return peer.close();
  }
}
