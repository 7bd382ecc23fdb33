package io.quorate.raftqueue.simulation;

import io.quorate.link.v1.ConsumerState;
import io.quorate.link.v1.Deliveries;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Operation;
import io.quorate.message.v1.Delivery;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Changes messages between frontends and leaders as a defective product would. */
final class LinkMutator {

  private record Sent(String consumer, Delivery delivery) {}

  private final Mutation mutation;
  private final Map<String, ConsumerState> consumers = new HashMap<>();
  private final Map<Long, Sent> lastSent = new HashMap<>();
  private final Map<String, Long> lastSequences = new HashMap<>();
  private int chances;

  LinkMutator(Mutation mutation) {
    this.mutation = mutation;
  }

  /** What a leader receives of a message from the frontends of a node. */
  ToShard toLeader(SimProcess from, ToShard message) {
    for (Request request : message.getWork().getRequestsList()) {
      if (request.hasConsume()) {
        consumers.put(from + "/" + request.getConsume().getId(), request.getConsume());
      }
    }
    for (Operation operation : message.getWork().getOperationsList()) {
      lastSequences.merge(from.toString(), operation.getSequence(), Math::max);
    }
    return switch (mutation) {
      case EXCLUSIVE_IGNORED -> changeConsumers(message, ConsumerState.Builder::clearExclusive);
      case CREDIT_EXCEEDED ->
          changeConsumers(message, consumer -> consumer.setCredit(consumer.getCredit() + 1));
      case TRANSACTION_TORN, COMMIT_NOT_FORWARDED, CANCEL_FORGOTTEN, EPOCH_UNCHECKED ->
          changeOperations(message, this::changeTransaction);
      default -> message;
    };
  }

  private static ToShard changeConsumers(ToShard message, Consumer<ConsumerState.Builder> change) {
    ToShard.Builder changed = message.toBuilder();
    if (message.hasAttach()) {
      changed.getAttachBuilder().getConsumersBuilderList().forEach(change);
    }
    if (message.hasWork()) {
      for (Request.Builder request : changed.getWorkBuilder().getRequestsBuilderList()) {
        if (request.hasConsume()) {
          change.accept(request.getConsumeBuilder());
        }
      }
    }
    return changed.build();
  }

  private static ToShard changeOperations(ToShard message, Consumer<Operation.Builder> change) {
    ToShard.Builder changed = message.toBuilder();
    if (message.hasWork()) {
      changed.getWorkBuilder().getOperationsBuilderList().forEach(change);
    }
    return changed.build();
  }

  private void changeTransaction(Operation.Builder operation) {
    if (mutation == Mutation.TRANSACTION_TORN && operation.hasTransaction() && oneIn(5)) {
      operation.getTransactionBuilder().clearOutgoing();
    }
    if (mutation == Mutation.COMMIT_NOT_FORWARDED && operation.hasEndHold() && oneIn(5)) {
      operation.getEndHoldBuilder().setCommitted(false);
    }
    if (mutation == Mutation.EPOCH_UNCHECKED && operation.hasHold()) {
      operation.getHoldBuilder().clearNumbered();
    }
    if (mutation == Mutation.CANCEL_FORGOTTEN && operation.hasCancelTransaction()) {
      operation.getCancelTransactionBuilder().getIdBuilder().setNumber(0);
    }
  }

  /** What a leader sends to the frontends of a node. */
  FromShard fromLeader(SimProcess to, FromShard message) {
    return switch (mutation) {
      case CONFIRMED_EARLY -> confirmReceived(to, message);
      case UNROUTED_CONFIRMED -> message.toBuilder().clearRefused().build();
      case REFUSAL_FORGOTTEN -> forgetRefused(message);
      case FLAG_DROPPED -> changeDeliveries(message, Delivery.Builder::clearRedelivered);
      case COUNT_DROPPED -> changeDeliveries(message, Delivery.Builder::clearDeliveryCount);
      case BODY_CHANGED -> changeDeliveries(message, this::changeBody);
      case DELIVERIES_REVERSED, TENANT_REVERSED ->
          changeLists(to, message, (consumer, list) -> reversed(list));
      case DELIVERY_LOST -> changeLists(to, message, (consumer, list) -> loseOne(list));
      case DELIVERED_TO_TWO -> changeLists(to, message, this::deliverToSecond);
      case AUTO_ACK_TWICE -> changeLists(to, message, this::repeatAutoAcked);
      case DELETION_NOT_NOTIFIED -> message.toBuilder().clearEndedConsumers().build();
      default -> message;
    };
  }

  private FromShard confirmReceived(SimProcess to, FromShard message) {
    Long received = lastSequences.get(to.toString());
    return message.hasAttached() || received == null
        ? message
        : message.toBuilder().setAppliedSequence(received).build();
  }

  private static FromShard forgetRefused(FromShard message) {
    return message.hasAttached()
        ? message.toBuilder().setAttached(message.getAttached().toBuilder().clearRefused()).build()
        : message;
  }

  private static FromShard changeDeliveries(FromShard message, Consumer<Delivery.Builder> change) {
    FromShard.Builder changed = message.toBuilder();
    changed
        .getDeliveriesBuilderList()
        .forEach(deliveries -> deliveries.getDeliveriesBuilderList().forEach(change));
    return changed.build();
  }

  private void changeBody(Delivery.Builder delivery) {
    if (oneIn(20)) {
      delivery.getMessageBuilder().setExchange("1/1.a.0");
    }
  }

  // ---- changes of the deliveries to one consumer

  private interface ListChange {
    List<Delivery> apply(String consumer, List<Delivery> deliveries);
  }

  private static FromShard changeLists(SimProcess to, FromShard message, ListChange change) {
    FromShard.Builder changed = message.toBuilder().clearDeliveries();
    for (Deliveries deliveries : message.getDeliveriesList()) {
      List<Delivery> list =
          change.apply(
              to + "/" + deliveries.getConsumer(), new ArrayList<>(deliveries.getDeliveriesList()));
      if (!list.isEmpty()) {
        changed.addDeliveries(deliveries.toBuilder().clearDeliveries().addAllDeliveries(list));
      }
    }
    return changed.build();
  }

  private static List<Delivery> reversed(List<Delivery> deliveries) {
    Collections.reverse(deliveries);
    return deliveries;
  }

  private List<Delivery> loseOne(List<Delivery> deliveries) {
    return oneIn(20) ? deliveries.subList(1, deliveries.size()) : deliveries;
  }

  /** Instead of a message, the one that another consumer of the queue received last. */
  private List<Delivery> deliverToSecond(String name, List<Delivery> deliveries) {
    ConsumerState consumer = consumers.get(name);
    if (consumer == null || consumer.getAutoAck()) {
      return deliveries;
    }
    Sent last = lastSent.get(consumer.getQueueId());
    if (last != null && !last.consumer().equals(name) && oneIn(10)) {
      deliveries.set(0, last.delivery().toBuilder().setRedelivered(true).build());
    } else {
      lastSent.put(consumer.getQueueId(), new Sent(name, deliveries.get(0)));
    }
    return deliveries;
  }

  private List<Delivery> repeatAutoAcked(String name, List<Delivery> deliveries) {
    ConsumerState consumer = consumers.get(name);
    if (consumer != null && consumer.getAutoAck()) {
      deliveries.add(deliveries.get(0).toBuilder().setRedelivered(true).build());
    }
    return deliveries;
  }

  private boolean oneIn(int n) {
    return ++chances % n == 0;
  }
}
