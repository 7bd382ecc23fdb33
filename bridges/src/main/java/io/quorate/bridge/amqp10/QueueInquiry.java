package io.quorate.bridge.amqp10;

import io.quorate.bridge.Context;
import io.quorate.frontend.message.Addresses;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.qpid.protonj2.buffer.ProtonBuffer;
import org.apache.qpid.protonj2.buffer.ProtonBufferAllocator;
import org.apache.qpid.protonj2.codec.CodecFactory;
import org.apache.qpid.protonj2.codec.Decoder;
import org.apache.qpid.protonj2.codec.Encoder;
import org.apache.qpid.protonj2.engine.IncomingDelivery;
import org.apache.qpid.protonj2.engine.Link;
import org.apache.qpid.protonj2.engine.Receiver;
import org.apache.qpid.protonj2.engine.Sender;
import org.apache.qpid.protonj2.engine.Session;
import org.apache.qpid.protonj2.types.Symbol;
import org.apache.qpid.protonj2.types.messaging.AmqpValue;
import org.apache.qpid.protonj2.types.messaging.Properties;
import org.apache.qpid.protonj2.types.messaging.Source;
import org.apache.qpid.protonj2.types.messaging.Target;
import org.apache.qpid.protonj2.types.transport.ReceiverSettleMode;
import org.apache.qpid.protonj2.types.transport.SenderSettleMode;
import org.jspecify.annotations.Nullable;

/**
 * Asks RabbitMQ 4 or Quorate about a queue, at their address {@code /management}. Unlike a
 * declaration, that needs no configure permission. A failure ends the connection. For the loop.
 */
public final class QueueInquiry {
  private static final String ADDRESS = "/management";

  /** A missing queue is not auto-delete, and has nothing. */
  public record Answer(boolean isAutoDelete, long ready, long consumers) {}

  private final Peer peer;
  private final String queue;
  private @Nullable Sender requests;
  private @Nullable Receiver replies;
  private @Nullable Consumer<Answer> asker;
  private boolean isDue;

  QueueInquiry(Peer peer, String queue) {
    this.peer = peer;
    this.queue = queue;
  }

  /** Over a connection of its own. */
  public static QueueInquiry connect(Context context, QueueAddress queue, Consumer<String> onLost) {
    Peer peer = new Peer(context, queue.amqp10(), (condition, reason) -> onLost.accept(reason));
    QueueInquiry inquiry = new QueueInquiry(peer, queue.name());
    peer.open(
        session -> {
          inquiry.attach(session);
          Objects.requireNonNull(inquiry.replies).openHandler(link -> peer.setReady());
        });
    return inquiry;
  }

  /** Known when the broker has answered the beginning of the session. */
  static boolean isAnswered(Session session) {
    Map<Symbol, Object> server = session.getConnection().getRemoteProperties();
    return server != null
        && (server.get(Symbol.valueOf("product")) + " " + server.get(Symbol.valueOf("version")))
            .matches("RabbitMQ ([4-9]|\\d\\d)\\..*");
  }

  void attach(Session session) {
    replies = openPaired(session.receiver(ADDRESS).deliveryReadHandler(this::onReply));
    requests = openPaired(session.sender(ADDRESS).creditStateUpdateHandler(link -> sendIfDue()));
  }

  private <L extends Link<L>> L openPaired(L link) {
    link.setSource(new Source().setAddress(ADDRESS));
    link.setTarget(new Target().setAddress(ADDRESS));
    link.setSenderSettleMode(SenderSettleMode.SETTLED);
    link.setReceiverSettleMode(ReceiverSettleMode.FIRST);
    link.setProperties(Map.of(Symbol.valueOf("paired"), true));
    link.openHandler(opened -> {}); // the library logs a missing one
    return peer.watch(link).open();
  }

  /** One question at a time. */
  public void ask(Consumer<Answer> then) {
    asker = then;
    isDue = true;
    peer.attempt(this::sendIfDue);
  }

  private void sendIfDue() {
    if (!isDue || requests == null || !requests.isSendable()) {
      return;
    }
    isDue = false;
    Properties properties =
        new Properties()
            .setMessageId("queue")
            .setSubject("GET")
            .setTo(Addresses.ofQueue(queue))
            .setReplyTo("$me");
    Encoder encoder = CodecFactory.getDefaultEncoder();
    ProtonBuffer request = ProtonBufferAllocator.defaultAllocator().allocate();
    encoder.writeObject(request, encoder.newEncoderState(), properties);
    encoder.writeObject(request, encoder.newEncoderState(), new AmqpValue<>(null));
    Objects.requireNonNull(replies).addCredit(1);
    requests.next().setTag(new byte[1]).settle().writeBytes(request);
  }

  private void onReply(IncomingDelivery delivery) {
    if (!delivery.isPartial()) {
      peer.attempt(
          () -> {
            Answer answer = read(delivery.readAll());
            delivery.settle();
            Objects.requireNonNull(asker).accept(answer);
          });
    }
  }

  private static Answer read(ProtonBuffer reply) {
    Decoder decoder = CodecFactory.getDefaultDecoder();
    String status = "";
    Object body = null;
    while (reply.isReadable()) {
      Object section = decoder.readObject(reply, decoder.newDecoderState());
      if (section instanceof Properties properties) {
        status = String.valueOf(properties.getSubject());
      } else if (section instanceof AmqpValue<?> value) {
        body = value.getValue();
      }
    }
    if (status.equals("404")) {
      return new Answer(false, 0, 0);
    } else if (body instanceof Map<?, ?> fields
        && fields.get("auto_delete") instanceof Boolean isAutoDelete
        && fields.get("message_count") instanceof Number ready
        && fields.get("consumer_count") instanceof Number consumers) {
      return new Answer(isAutoDelete, ready.longValue(), consumers.longValue());
    }
    throw new IllegalStateException(
        "expected a description of the queue, got %s: %s".formatted(status, body));
  }

  public void close() {
    peer.close();
  }
}
