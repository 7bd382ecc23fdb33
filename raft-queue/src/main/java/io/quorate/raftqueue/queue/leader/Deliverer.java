package io.quorate.raftqueue.queue.leader;

import io.quorate.link.v1.ConsumerState;
import io.quorate.link.v1.GetReply;
import io.quorate.link.v1.Reply;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.MessageEvent;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.RefusedException.Reason;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.UnackedMessages.PendingGet;
import io.quorate.raftqueue.queue.leader.UnackedMessages.Unacked;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends the ready messages of one queue to its consumers and gets.
 *
 * <p>Invariants: a message is delivered to one consumer at a time. With auto-ack a message is sent
 * after its ack is applied, so at most once.
 */
final class Deliverer {

  /**
   * A cancel or a drain: confirmed when the last message with auto-ack was sent to its consumer.
   */
  private record PendingCancel(Consumer consumer, long requestId) {}

  private final FifoLeader queue;
  private final ArrayDeque<PendingGet> gets = new ArrayDeque<>(1);
  private final ArrayDeque<PendingCancel> cancels = new ArrayDeque<>(1);

  /** Whether the next message is being read from its page. */
  private boolean loading;

  private int steps;

  /** What becomes of the messages that this turn sends without acks; null until one is sent. */
  private FifoReleases.@Nullable AckFate ackFate;

  Deliverer(FifoLeader queue) {
    this.queue = queue;
  }

  /** Messages that the last {@link #deliverReady} has sent or dropped. */
  int steps() {
    return steps;
  }

  boolean isLoading() {
    return loading;
  }

  boolean isIdle() {
    return gets.isEmpty() && cancels.isEmpty() && !loading;
  }

  boolean anyCanReceive() {
    return queue.dispatch().anyCanReceive(queue) || firstGet() != null;
  }

  /** Whether a consumer waits for a message that the watermark holds back. */
  boolean waitsForWatermark() {
    QueueState state = queue.state();
    return state != null
        && queue.watermark.isRising(state)
        && queue.dispatch().anyCanReceive(queue)
        && queue.dispatch().first(queue, state.messages()) > state.deliveryWatermark();
  }

  /** True if a consumer or a get still waits for a message that is ready. */
  boolean deliverReady(QueueState state, int maxSteps) {
    steps = 0;
    ackFate = null;
    Dispatch dispatch = queue.dispatch();
    QueueMessages messages = state.messages();
    QueueSettings settings = queue.settings();
    while (dispatch.anyCanReceive(queue) || firstGet() != null) {
      long position = dispatch.first(queue, messages);
      if (position == MessageGroups.PAUSED) {
        queue.context.schedule(queue::touch, 1);
        return true;
      }
      if (position < 0) {
        if (!dispatch.awaitsHandover(queue)) { // its end touches the queue
          replyEmpty();
        }
        return false;
      }
      if (steps == maxSteps) {
        queue.touch();
        return true;
      }
      steps++;
      if (queue.rules.isUnfit(messages, position, settings)) {
        CatalogProof current = queue.currentCatalog();
        if (current == null) {
          return true;
        }
        if (queue.rules.dropIfUnfit(messages, position, current)) {
          continue;
        }
      }
      QueuedMessage message = messages.get(position);
      if (message == null) {
        if (!loading) {
          loading = true;
          queue.load(messages, position, () -> loading = false);
        }
        return true;
      }
      if (!deliver(dispatch, state, withFeedback(state, message))) {
        return true; // until the watermark is raised, or the catalog has answered
      }
      queue.context.state().store().readAhead(messages, position);
    }
    return false;
  }

  /** Before the delivery: a consumer without acks gets the message when its queue has lost it. */
  private static QueuedMessage withFeedback(QueueState state, QueuedMessage stored) {
    return stored.deliveryCount() == 0
        ? stored
        : new QueuedMessage(
            stored.position(),
            state.withFeedback(stored.position(), stored.message()),
            stored.deliveryCount());
  }

  /** False if the message has to wait for the watermark or the catalog. */
  private boolean deliver(Dispatch dispatch, QueueState state, QueuedMessage message) {
    long position = message.position();
    // A consumer would have had the message before the get came.
    PendingGet get = dispatch.anyCanReceive(queue) ? null : Objects.requireNonNull(firstGet());
    Consumer consumer;
    if (get == null) {
      consumer = dispatch.choose(queue, state.messages(), position);
      if (consumer == null) {
        return false;
      }
      if (!mayDeliver(state, position, consumer.autoAck())) {
        if (consumer
            .autoAck()) { // rare messages wait each time, and would skip every other consumer
          queue.consumers().keepTurn(consumer);
        }
        return false;
      }
      consumer.credit--;
      consumer.inFlightBytes += MessageSize.payload(message.message());
    } else {
      if (!mayDeliver(state, position, get.autoAck())) {
        return false;
      }
      gets.remove(get);
      consumer = consumerOf(get);
    }
    boolean autoAck = get == null ? consumer.autoAck() : get.autoAck();
    long now = queue.context.nanoTime();
    long bytes = MessageStore.payload(message.message());
    queue.states.deliver(
        state.messages(),
        position,
        new Unacked(consumer, false, autoAck ? message : null, get, now, bytes),
        dispatch.isByGroup());
    queue.rules.length.onTaken(bytes);
    dispatch.onDelivered(queue);
    if (autoAck) { // sent when the ack is applied, which cannot wait for room any more
      queue.releases().autoAck(position, Objects.requireNonNull(ackFate));
    } else {
      send(message, consumer, get);
    }
    return true;
  }

  private boolean mayDeliver(QueueState state, long position, boolean isAutoAck) {
    if (!isAutoAck) {
      return queue.watermark.admits(state, position);
    }
    if (ackFate == null) {
      CatalogProof current = queue.currentCatalog();
      if (current == null && !queue.leaders.catalog.isOverdue()) {
        return false;
      }
      ackFate = queue.releases().fateOfAcks(current);
    }
    return true;
  }

  /** The ack of a message was applied. */
  void sendIfAutoAcked(Unacked message) {
    QueuedMessage autoAcked = message.autoAcked();
    if (autoAcked != null) {
      if (!message.consumer().frontend().connected) {
        queue.context.onUndelivered(1);
      }
      send(autoAcked, message.consumer(), message.get());
      confirmCancels(message.consumer());
    }
  }

  private void send(QueuedMessage message, Consumer consumer, @Nullable PendingGet get) {
    boolean redelivered =
        queue.watermark.isRedelivered(message.position(), message.deliveryCount());
    boolean isAutoAck = get == null ? consumer.autoAck() : get.autoAck();
    queue.statistics().onDelivered(MessageEvent.ofDelivery(get != null, isAutoAck), redelivered);
    queue.charge(CostMeter.MESSAGE);
    Delivery delivery =
        Delivery.newBuilder()
            .setPosition(message.position())
            .setRedelivered(redelivered)
            .setDeliveryCount(message.deliveryCount())
            .setAreFailuresCounted(
                message.deliveryCount() > 0 && queue.context.state().keepsFeedback())
            .setMessage(message.message())
            .build();
    if (get == null) {
      consumer.frontend().deliver(consumer, delivery);
    } else {
      get.frontend().deliver(get.requestId(), delivery, queue.readyCount());
    }
  }

  // ---- gets

  void addGet(PendingGet get) {
    gets.add(get);
    get.frontend().consumers().use(queue.id());
    queue.touch();
  }

  void removeGets(FrontendSession frontend) {
    gets.removeIf(get -> get.frontend() == frontend);
  }

  private @Nullable PendingGet firstGet() {
    for (PendingGet get : gets) {
      if (get.frontend().hasRoomFor(queue.id())) {
        return get;
      }
    }
    return null;
  }

  private Consumer consumerOf(PendingGet get) {
    Consumer consumer = get.frontend().consumers().get(get.consumer());
    if (consumer == null) {
      ConsumerState.Builder state = ConsumerState.newBuilder().setId(get.consumer());
      consumer =
          new Consumer(get.frontend(), state.setQueueId(queue.id()).setForGets(true).build());
      get.frontend().consumers().add(consumer);
    }
    return consumer;
  }

  void replyEmpty() {
    PendingGet get;
    while ((get = gets.poll()) != null) {
      queue.statistics().onEmptyGet();
      get.frontend()
          .reply(Reply.newBuilder().setId(get.requestId()).setGet(GetReply.getDefaultInstance()));
    }
  }

  // ---- the last messages of a consumer

  void confirmWhenSent(Consumer consumer, long requestId) {
    if (queue.states.unacked().anyAutoAcked(consumer)) {
      cancels.add(new PendingCancel(consumer, requestId));
    } else {
      consumer.frontend().confirmLast(requestId);
    }
  }

  /**
   * A consumer was cancelled before. The second reply must not overtake its last messages either.
   */
  void cancelAgain(FrontendSession frontend, long consumerId, long requestId) {
    for (PendingCancel earlier : cancels) {
      if (earlier.consumer().frontend() == frontend && earlier.consumer().id() == consumerId) {
        cancels.add(new PendingCancel(earlier.consumer(), requestId));
        return;
      }
    }
    frontend.confirmLast(requestId);
  }

  private void confirmCancels(Consumer consumer) {
    if (!cancels.isEmpty() && !queue.states.unacked().anyAutoAcked(consumer)) {
      cancels.removeIf(
          cancel -> {
            boolean its = cancel.consumer() == consumer;
            if (its) {
              consumer.frontend().confirmLast(cancel.requestId());
            }
            return its;
          });
    }
  }

  /** The queue has left the shard: its gets follow it. */
  void onLeft() {
    gets.forEach(get -> get.frontend().turnAway(get.requestId()));
    gets.clear();
    onDeleted();
  }

  /** The queue is deleted: every request about it gets its reply. */
  void onDeleted() {
    gets.forEach(Deliverer::refuse);
    gets.clear();
    for (Unacked message : queue.states.unacked().all()) {
      PendingGet get = message.get();
      if (get != null && message.autoAcked() != null) {
        refuse(get);
      }
    }
    countUndelivered();
    queue.states.onDeleted();
    cancels.forEach(cancel -> cancel.consumer().frontend().confirmLast(cancel.requestId()));
    cancels.clear();
  }

  /**
   * Messages whose ack is in the log leave the queue, and this leader is not going to send them.
   */
  void countUndelivered() {
    int waiting =
        (int)
            queue.states.unacked().all().stream()
                .filter(message -> message.autoAcked() != null)
                .count();
    if (waiting > 0) {
      queue.context.onUndelivered(waiting);
    }
  }

  private static void refuse(PendingGet get) {
    get.frontend().refuse(get.requestId(), Reason.NOT_FOUND, FrontendSession.QUEUE_DELETED);
  }
}
