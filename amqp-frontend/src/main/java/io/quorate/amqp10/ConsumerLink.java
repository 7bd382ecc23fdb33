package io.quorate.amqp10;

import io.quorate.amqp.Errors;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.core.AckBatch;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.CreditWindow;
import io.quorate.frontend.core.DropReason;
import io.quorate.frontend.core.EventQueue;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.frontend.core.QueueTransformation;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.Addresses.Destination;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.ConsumerHandle;
import io.quorate.raftqueue.api.ConsumerOptions;
import io.quorate.raftqueue.api.DeleteCondition;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.QueueDefinition;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages of a queue to a client, as its credit allows.
 *
 * <p>The client may take credit back, and the queue may have used it already. Such messages wait
 * for new credit here only until the queue has given back the rest; then they are requeued.
 */
final class ConsumerLink extends Link {

  private static final String PRIORITY = "rabbitmq:priority";

  private static final List<String> OUTCOMES =
      List.of(
          "amqp:accepted:list", "amqp:rejected:list", "amqp:released:list", "amqp:modified:list");

  private final FrontendContext context;
  private final Broker broker;
  private final EventQueue events;
  private final CreditWindow window;
  private final int maxUnsettled;
  private final boolean isSettled;
  private final long maxMessageBytes;

  /**
   * Whether the queue removes messages as it delivers them. It must not if the client limits their
   * size: a message that is too large would be lost.
   */
  private final boolean isAutoAck;

  /** Arrived without credit. */
  private final ArrayDeque<Delivery> unsent = new ArrayDeque<>();

  private @Nullable DynamicQueue dynamicQueue;
  private @Nullable SubscriptionQueue subscription;
  private @Nullable Selector selector;
  private @Nullable QueueDefinition queue;
  private @Nullable QueueTransformation transformation;
  private @Nullable ConsumerHandle handle;
  private @Nullable AckBatch acks;

  /** The client's last flow from before the queue had accepted the consumer. */
  private @Nullable Flow earlyFlow;

  private long credit;
  private long deliveryCount = FIRST_DELIVERY;

  /** The queue is giving back credit. */
  private boolean isDraining;

  /** The client wants what is ready now, and no credit afterwards. */
  private boolean isDrainWanted;

  /** The client waits for a flow when the queue has given back credit. */
  private boolean isFlowAwaited;

  /** Since the queue was asked to give back credit. */
  private int deliveredWhileDraining;

  /** The next message is too large for the client. */
  private boolean isFailing;

  private boolean isQueueDeleted;
  private @Nullable CompletableFuture<?> released;

  ConsumerLink(Session session, Attach attach) {
    super(session, attach);
    this.context = session.connection().context();
    this.broker = context.broker();
    this.events = session.events();
    this.window = CreditWindow.of(context.settings());
    this.maxUnsettled = context.settings().get(AmqpSettings.UNLIMITED_PREFETCH);
    this.isSettled = attach.senderSettleMode() == Attach.SENDER_SETTLED;
    boolean isLimited = attach.maxMessageSize() > 0 && attach.maxMessageSize() < Integer.MAX_VALUE;
    this.maxMessageBytes = isLimited ? attach.maxMessageSize() : Long.MAX_VALUE;
    this.isAutoAck = isSettled && !isLimited;
  }

  // ---- attach

  @Override
  void open() {
    requireSupported(attach);
    Terminus source = attach.source();
    if (source == null) {
      SubscriptionQueue resumed = new SubscriptionQueue(this);
      subscription = resumed;
      session.connection().owner().access().deleteQueue(resumed.name()); // clients do it to end it
      findQueue(
          resumed.name(),
          found -> {
            Terminus known = resumed.terminus(found);
            selector = Selector.of(known);
            consume(found, known);
          });
      return;
    }
    selector = Selector.of(source);
    Destination destination =
        source.dynamic() ? null : Addresses.destination(String.valueOf(source.address()));
    if (selector != null && (destination == null || destination.isQueue())) {
      throw EndpointException.link(
          Condition.NOT_IMPLEMENTED,
          "consumers of a queue have no selector: expected a browser, or a subscription to an"
              + " exchange");
    }
    if (source.dynamic()) {
      DynamicQueue dynamic = new DynamicQueue(this, source);
      dynamicQueue = dynamic;
      dynamic.declare(name -> consume(dynamic.queue(), dynamic.terminus()));
      return;
    }
    if (destination == null) {
      throw PublisherLink.invalidAddress(String.valueOf(source.address()));
    }
    if (destination.isQueue()) {
      findQueue(destination.routingKey(), found -> consume(found, source));
    } else {
      subscribe(destination, source);
    }
  }

  private String vhost() {
    return session.connection().owner().vhost();
  }

  static void requireSupported(Attach attach) {
    if (attach.receiverSettleMode() != Attach.RECEIVER_FIRST) {
      throw EndpointException.link(
          Condition.NOT_IMPLEMENTED, "rcv-settle-mode second is not supported");
    }
  }

  /** The source is an exchange: consumes from a queue of this link that is bound to it. */
  private void subscribe(Destination exchange, Terminus source) {
    if (SubscriptionQueue.isWanted(source)) {
      SubscriptionQueue named = new SubscriptionQueue(this);
      subscription = named;
      named.declare(exchange, selector, found -> consume(found, source));
      return;
    }
    DynamicQueue dynamic = new DynamicQueue(this, source);
    dynamicQueue = dynamic;
    dynamic.declare(
        name -> {
          session
              .connection()
              .owner()
              .access()
              .bindQueue(name, exchange.exchange(), exchange.routingKey());
          await(
              broker.changeCatalog(
                  new CatalogChange.BindQueue(
                      vhost(), exchange.exchange(), name, exchange.routingKey(), Map.of())),
              done -> consume(dynamic.queue(), source));
        });
  }

  private void consume(QueueDefinition found, Terminus source) {
    session.connection().owner().access().readQueue(found.name());
    queue = found;
    transformation = new QueueTransformation(context, found);
    Object priority = attach.properties().get(new Symbol(PRIORITY));
    ConsumerOptions options =
        new ConsumerOptions(
            isAutoAck,
            false,
            priority instanceof Number number ? number.longValue() : 0,
            0,
            window.maxBytes());
    CompletableFuture<ConsumerHandle> accepted =
        broker.consume(
            found.ref(),
            options,
            events.listener(
                deliveries -> run(() -> onDeliveries(deliveries)),
                () -> run(this::onQueueDeleted)));
    events.post(
        accepted,
        (value, error) -> {
          if (value == null) {
            run(
                () -> {
                  throw Errors.notConsumed(found, Objects.requireNonNull(error));
                });
            return;
          }
          handle = value;
          acks = new AckBatch(value.queue(), value.id());
          context.metrics().consumerStarted();
          if (isOpen()) {
            onAccepted(source);
          } else {
            cancel(value);
          }
        });
  }

  private void onAccepted(Terminus source) {
    Terminus actual =
        new Terminus(
            Terminus.SOURCE,
            source.address(),
            source.durable(),
            source.expiryPolicy(),
            source.timeout(),
            source.dynamic(),
            source.nodeProperties(),
            source.distributionMode() == null ? "move" : source.distributionMode(),
            source.filter(),
            OUTCOMES,
            source.capabilities());
    attached(
        actual,
        attach.target(),
        isSettled ? Attach.SENDER_SETTLED : Attach.SENDER_UNSETTLED,
        attach.maxMessageSize());
    Flow early = earlyFlow;
    if (isQueueDeleted) {
      onQueueDeleted();
    } else if (early != null) {
      onFlow(early);
    }
  }

  // ---- credit

  @Override
  void onFlow(Flow flow) {
    if (!isAttached()) {
      earlyFlow = flow;
      return;
    }
    credit = credit(flow, deliveryCount);
    sendUnsent();
    isDrainWanted = flow.drain();
    if (isDrainWanted || isDraining || window.inFlight() > credit) {
      isFlowAwaited |= flow.drain() || flow.echo();
      drain();
    } else if (flow.echo()) {
      writeFlow(false);
    }
    session.requestFlush();
  }

  private void writeFlow(boolean isDrained) {
    session.outgoing().sendFlow(this, deliveryCount, credit, unsent.size(), isDrained);
  }

  /** Deliveries that the client has room for. */
  private long room() {
    long room = Math.min(credit, maxUnsettled - session.outgoing().unacked().count());
    return session.outgoing().isBehind() ? 0 : Math.max(0, room);
  }

  @Override
  void flush() {
    ConsumerHandle consumer = handle;
    if (isDrainWanted) {
      drain();
    } else if (consumer != null && isAttached() && !isDraining) {
      window.grant(consumer, room());
    }
  }

  /** Has the queue give back credit, after what is ready if the client wants that. */
  private void drain() {
    ConsumerHandle consumer = handle;
    if (consumer == null || isDraining || !isAttached()) {
      return;
    }
    if (isDrainWanted && session.outgoing().isBehind()) {
      return; // goes on when the client has read: the queue may have more for it
    }
    isDraining = true;
    deliveredWhileDraining = 0;
    boolean isWanted = isDrainWanted;
    if (isWanted) {
      int granted = window.grantAll(room());
      consumer.grant(granted, window.takeWritten());
    }
    events.post(
        consumer.drain(),
        (done, error) ->
            run(
                () -> {
                  isDraining = false;
                  if (isAttached()) {
                    if (error != null) {
                      throw Errors.fromBroker(error);
                    }
                    onDrained(isWanted);
                  }
                }));
  }

  /**
   * @param wasWanted whether the queue could use all of the credit
   */
  private void onDrained(boolean wasWanted) {
    window.drained();
    // there may be more than the window had room for
    boolean mayHaveMore = !wasWanted || deliveredWhileDraining > 0;
    if (isDrainWanted && credit > 0 && mayHaveMore) {
      drain();
      return;
    }
    if (credit == 0) {
      requeueUnsent();
    }
    boolean isDrained = isDrainWanted;
    if (isDrained) {
      deliveryCount += credit;
      credit = 0;
      isDrainWanted = false;
    }
    if (isFlowAwaited) {
      isFlowAwaited = false;
      writeFlow(isDrained);
    }
    session.requestFlush();
  }

  /** Messages that the queue has removed cannot be requeued: they wait for credit. */
  private void requeueUnsent() {
    AckBatch batch = acks;
    if (!isAutoAck && batch != null) {
      unsent.forEach(
          delivery -> session.acks().add(AckBatch.Kind.REQUEUE, batch, delivery.getPosition()));
      unsent.clear();
    }
  }

  // ---- deliveries

  private void onDeliveries(List<Delivery> deliveries) {
    window.delivered(deliveries.size());
    deliveredWhileDraining += deliveries.size();
    for (Delivery delivery : deliveries) {
      if (selector == null || selector.selects(delivery)) {
        unsent.add(delivery);
      } else {
        skip(delivery);
      }
    }
    sendUnsent();
    session.requestFlush();
  }

  /** The subscription does not want this message, so none of its consumers does. */
  private void skip(Delivery delivery) {
    window.written(MessageSize.payload(delivery.getMessage()));
    context.metrics().dropped(DropReason.SELECTOR);
    if (!isAutoAck) {
      session.acks().add(AckBatch.Kind.ACK, Objects.requireNonNull(acks), delivery.getPosition());
    }
  }

  private void sendUnsent() {
    while (isAttached() && !isFailing && credit > 0 && !unsent.isEmpty()) {
      OutgoingMessages.Encoded message =
          new OutgoingMessages.Encoded(unsent.element(), Objects.requireNonNull(transformation));
      if (message.size() > maxMessageBytes) {
        failTooLarge(message.size());
      } else {
        send(unsent.remove(), message);
      }
    }
  }

  private void send(Delivery delivery, OutgoingMessages.Encoded message) {
    credit--;
    deliveryCount++;
    context.metrics().delivered(isSettled, delivery.getRedelivered());
    window.written(MessageSize.payload(delivery.getMessage()));
    if (isSettled && !isAutoAck) {
      ackBeforeSending(delivery);
    }
    session
        .outgoing()
        .send(this, message.head, message.body, isSettled ? null : acks, delivery.getPosition());
  }

  /** A settled message arrives at most once, so it waits until its ack is replicated. */
  private void ackBeforeSending(Delivery delivery) {
    ConsumerHandle consumer = Objects.requireNonNull(handle);
    CompletableFuture<Outcome> acked = new CompletableFuture<>();
    broker.ack(
        consumer.queue(),
        consumer.id(),
        new long[] {delivery.getPosition()},
        true,
        acked::complete);
    session.outgoing().holdUntil(() -> acked.getNow(Outcome.UNKNOWN) != Outcome.UNKNOWN);
    events.post(
        acked,
        (outcome, error) -> {
          if (outcome == Outcome.UNKNOWN) {
            session.connection().shutDown();
          } else {
            session.outgoing().sendWaiting();
            session.requestFlush();
          }
        });
  }

  /** Detaches the link after the messages before this one. The queue gets the others back. */
  private void failTooLarge(long bytes) {
    isFailing = true;
    EndpointError error =
        EndpointError.of(
            Condition.MESSAGE_SIZE_EXCEEDED,
            "the next message exceeds the max-message-size of the link: expected at most %d bytes, got %d"
                .formatted(maxMessageBytes, bytes));
    session.outgoing().afterSent(() -> events.post(() -> run(() -> fail(error))));
  }

  @Override
  void onSettledMessageDropped() {
    context.metrics().dropped(DropReason.CONSUMER_GONE);
  }

  private void onQueueDeleted() {
    isQueueDeleted = true;
    if (isAttached()) {
      String name = queue == null ? "" : queue.name();
      fail(
          EndpointError.of(
              Condition.RESOURCE_DELETED,
              "queue '" + name + "' was deleted, or another consumer has it"));
    }
  }

  @Override
  void onAccessChanged() {
    QueueDefinition consumed = queue;
    if (isAttached() && consumed != null) {
      session.connection().owner().access().readQueue(consumed.name());
    }
  }

  @Override
  @Nullable ClientConsumer describe() {
    QueueDefinition consumed = queue;
    ConsumerHandle consumer = handle;
    AckBatch batch = acks;
    return consumed == null || consumer == null || batch == null
        ? null
        : new ClientConsumer(
            consumer.id(),
            name(),
            consumed.name(),
            isSettled,
            false,
            (int) Math.min(credit, 65_535),
            session.outgoing().unacked().count(batch),
            Map.of());
  }

  // ---- the end

  /** What waits for the window of the session must not follow the link's end. */
  @Override
  void drop() {
    session.outgoing().drop(this);
  }

  @Override
  CompletableFuture<?> release() {
    CompletableFuture<?> inProgress = released;
    if (inProgress != null) {
      return inProgress;
    }
    ConsumerHandle consumer = handle;
    DynamicQueue dynamic = dynamicQueue;
    CompletableFuture<?> done =
        consumer != null ? cancel(consumer) : dynamic != null ? dynamic.delete() : super.release();
    released = done;
    return done;
  }

  /** Ends the consumer, then requeues what it has. */
  private CompletableFuture<?> cancel(ConsumerHandle consumer) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    events.post(
        consumer.cancel(),
        (nothing, error) -> {
          context.metrics().consumerEnded();
          session.outgoing().requeue(this, Objects.requireNonNull(acks));
          requeueUnsent();
          context.metrics().dropped(DropReason.CONSUMER_GONE, unsent.size());
          unsent.clear();
          session.acks().flush(true);
          deleteQueue()
              .whenComplete(
                  (deleted, failure) -> {
                    if (failure == null) {
                      done.complete(null);
                    } else {
                      done.completeExceptionally(failure);
                    }
                  });
        });
    return done;
  }

  /**
   * An auto-delete queue is deleted with its last consumer, one of this link with the link, and a
   * subscription when the client closes the link for good. Only that may fail.
   */
  private CompletableFuture<?> deleteQueue() {
    DynamicQueue dynamic = dynamicQueue;
    SubscriptionQueue durable = subscription;
    QueueDefinition consumed = queue;
    if (dynamic != null) {
      return dynamic.delete().handle((deleted, error) -> deleted);
    }
    if (consumed == null || isQueueDeleted) {
      return super.release();
    }
    if (consumed.autoDelete()) {
      return broker
          .delete(consumed.ref(), DeleteCondition.LAST_CONSUMER_GONE)
          .handle((deleted, error) -> deleted);
    }
    return durable != null && isClosed() ? durable.delete(consumed) : super.release();
  }
}
