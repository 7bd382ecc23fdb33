package io.quorate.mqtt;

import io.quorate.amqp.Errors;
import io.quorate.frontend.core.AckBatch;
import io.quorate.frontend.core.CreditWindow;
import io.quorate.frontend.core.EventQueue;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.message.v1.Delivery;
import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.ReasonCode;
import io.quorate.raftqueue.api.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.ConsumerHandle;
import io.quorate.raftqueue.api.ConsumerOptions;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.QueueDefinition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Consumes the queue of a session, and takes over from an earlier connection of the client, which
 * ends. Or consumes the queue of a shared subscription, together with others.
 */
final class SessionConsumer {

  private final MqttConnection connection;
  private final FrontendContext context;
  private final EventQueue events;
  private final Deliveries deliveries;
  private final QueueDefinition queue;
  private final @Nullable Subscription shared;
  private final CreditWindow window;
  private @Nullable ConsumerHandle handle;
  private @Nullable AckBatch acks;
  private boolean isClosed;

  /**
   * @param shared null for the queue of the session
   */
  SessionConsumer(
      MqttConnection connection,
      Deliveries deliveries,
      QueueDefinition queue,
      @Nullable Subscription shared) {
    this.shared = shared;
    this.connection = connection;
    this.context = connection.context();
    this.events = connection.events();
    this.deliveries = deliveries;
    this.queue = queue;
    this.window = CreditWindow.of(context.settings());
  }

  QueueDefinition queue() {
    return queue;
  }

  @Nullable Subscription shared() {
    return shared;
  }

  boolean isClosed() {
    return isClosed;
  }

  ConsumerHandle handle() {
    return Objects.requireNonNull(handle, "without deliveries");
  }

  /** Takes the acks of its deliveries. */
  AckBatch acks() {
    return Objects.requireNonNull(acks, "without deliveries");
  }

  void start() {
    boolean isOwn = shared == null;
    events.post(
        context
            .broker()
            .consume(
                queue.ref(),
                new ConsumerOptions(false, isOwn, 0, 0, window.maxBytes(), isOwn),
                events.listener(this::onDeliveries, this::onQueueDeleted)),
        (accepted, error) -> {
          if (accepted == null) {
            throw Errors.fromBroker(Objects.requireNonNull(error));
          }
          handle = accepted;
          acks = new AckBatch(accepted.queue(), accepted.id());
          context.metrics().consumerStarted();
          if (isClosed) {
            cancel(accepted);
          } else {
            connection.requestFlush();
          }
        });
  }

  /**
   * Grants the queue credit.
   *
   * @param room messages that the client can take, those in flight included
   */
  void requestCredit(long room) {
    ConsumerHandle consumer = handle;
    if (consumer != null && !isClosed) {
      window.grant(consumer, room);
    }
  }

  void onWritten(Delivery delivery) {
    window.written(MessageSize.payload(delivery.getMessage()));
  }

  private void onDeliveries(List<Delivery> received) {
    window.delivered(received.size());
    deliveries.add(this, received);
  }

  private void onQueueDeleted() {
    if (isClosed) {
      return;
    }
    if (shared == null) {
      connection.onSessionLost();
    } else { // the client's next connection declares it again
      throw new MqttException(
          ReasonCode.ADMINISTRATIVE_ACTION, "the queue of '%s' was deleted", shared.filter());
    }
  }

  /** Ends the consumer, then requeues what it has. */
  void close() {
    isClosed = true;
    ConsumerHandle consumer = handle;
    if (consumer != null) {
      cancel(consumer);
    }
  }

  private void cancel(ConsumerHandle consumer) {
    events.post(
        consumer.cancel(),
        (nothing, error) -> {
          context.metrics().consumerEnded();
          deliveries.requeue(this);
        });
  }

  ClientConsumer describe(int prefetch, int unacked) {
    ConsumerHandle consumer = handle;
    return new ClientConsumer(
        consumer == null ? 0 : consumer.id(),
        queue.name(),
        queue.name(),
        false,
        shared == null,
        prefetch,
        unacked,
        Map.of());
  }
}
