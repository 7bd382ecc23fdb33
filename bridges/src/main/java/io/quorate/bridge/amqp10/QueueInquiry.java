package io.quorate.bridge.amqp10;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import io.quorate.bridge.Context;
import io.quorate.bridge.remote.RemoteBroker;
import io.quorate.bridge.remote.RemoteQueue;
import io.quorate.frontend.message.Addresses;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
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
 * declaration, that needs no configure permission. A broker with an alarm takes no message, and so
 * no question: then declarations have to do. A question without an answer leaves the connection
 * open, since that may have the last consumer of the queue. For the loop.
 */
public final class QueueInquiry {
  private static final String ADDRESS = "/management";

  /** So long a question waits until the broker takes it. */
  private static final long SEND_MS = 2_000;

  /** A missing queue is not auto-delete, and has nothing. */
  public record Answer(boolean isAutoDelete, long ready, long consumers) {}

  private static final class Question {
    final Consumer<Answer> onAnswer;
    final Consumer<String> onFailed;
    boolean isDue = true;

    Question(Consumer<Answer> onAnswer, Consumer<String> onFailed) {
      this.onAnswer = onAnswer;
      this.onFailed = onFailed;
    }
  }

  private final Context context;
  private final Peer peer;
  private final QueueAddress queue;
  private @Nullable Sender requests;
  private @Nullable Receiver replies;
  private @Nullable Question question;

  QueueInquiry(Context context, Peer peer, QueueAddress queue) {
    this.context = context;
    this.peer = peer;
    this.queue = queue;
  }

  /** Over a connection of its own. */
  public static QueueInquiry connect(Context context, QueueAddress queue, Consumer<String> onLost) {
    Peer peer = new Peer(context, queue.amqp10(), (condition, reason) -> onLost.accept(reason));
    QueueInquiry inquiry = new QueueInquiry(context, peer, queue);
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
        && RemoteBroker.of(
                server.get(Symbol.valueOf("product")), server.get(Symbol.valueOf("version")))
            .isAtLeast(4, 0);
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

  /** One question at a time. Neither is called when the connection has ended. */
  public void ask(Consumer<Answer> onAnswer, Consumer<String> onFailed) {
    Question asked = new Question(onAnswer, onFailed);
    question = asked;
    peer.attempt(this::sendIfDue);
    declareLater(asked);
  }

  /** A slow connection is no alarm, so the time counts from when the links are attached. */
  private void declareLater(Question asked) {
    if (asked.isDue) {
      boolean isAttached = requests != null && requests.isRemotelyOpen();
      Runnable next = isAttached ? () -> declareIfDue(asked) : () -> declareLater(asked);
      context.loop().schedule(() -> peer.attempt(next), SEND_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void declareIfDue(Question asked) {
    if (asked.isDue) {
      asked.isDue = false;
      String text = "the broker takes no question, as during an alarm, and a declaration fails: ";
      context.then(
          context.connections().call(queue.amqp091(), this::declare),
          answer -> peer.attempt(() -> asked.onAnswer.accept(answer)),
          reason -> peer.attempt(() -> asked.onFailed.accept(text + reason)));
    }
  }

  private Answer declare(Connection connection) throws IOException {
    RemoteQueue remote = new RemoteQueue(connection, queue.name());
    AMQP.Queue.DeclareOk counts = remote.count();
    RemoteQueue.AutoDelete autoDelete = remote.autoDelete();
    if (autoDelete == RemoteQueue.AutoDelete.UNKNOWN) {
      throw new IOException("the user may not declare the queue");
    }
    return new Answer(
        autoDelete == RemoteQueue.AutoDelete.YES,
        counts.getMessageCount(),
        counts.getConsumerCount());
  }

  private void sendIfDue() {
    if (question == null || !question.isDue || requests == null || !requests.isSendable()) {
      return;
    }
    question.isDue = false;
    Properties properties =
        new Properties()
            .setMessageId("queue")
            .setSubject("GET")
            .setTo(Addresses.ofQueue(queue.name()))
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
            ProtonBuffer reply = delivery.readAll();
            delivery.settle();
            answer(Objects.requireNonNull(question), reply);
          });
    }
  }

  private static void answer(Question asked, ProtonBuffer reply) {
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
      asked.onAnswer.accept(new Answer(false, 0, 0));
    } else if (body instanceof Map<?, ?> fields
        && fields.get("auto_delete") instanceof Boolean isAutoDelete
        && fields.get("message_count") instanceof Number ready
        && fields.get("consumer_count") instanceof Number consumers) {
      asked.onAnswer.accept(new Answer(isAutoDelete, ready.longValue(), consumers.longValue()));
    } else {
      asked.onFailed.accept(
          "expected a description of the queue, got %s: %s".formatted(status, body));
    }
  }

  public void close() {
    peer.close();
  }
}
