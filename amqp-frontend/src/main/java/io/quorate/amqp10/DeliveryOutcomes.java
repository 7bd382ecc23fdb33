package io.quorate.amqp10;

import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.frontend.core.consuming.AckBatch;
import io.quorate.frontend.core.consuming.AckBatch.Kind;
import io.quorate.frontend.core.consuming.AckSender;
import io.quorate.frontend.core.publishing.Transaction;
import io.quorate.frontend.core.publishing.UnackedDeliveries;
import io.quorate.frontend.message.AddedAnnotations;
import io.quorate.frontend.message.DeliveryTime;
import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.message.Feedbacks;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What becomes of the unsettled deliveries of a session: by their outcomes, or without one. */
final class DeliveryOutcomes {

  /** See {@link #suspend}. Other consumers wait that long for the messages. */
  private static final long SUSPENSION_MS = 5_000;

  private final Session session;
  private final OutgoingMessages outgoing;
  private final AckSender acks;

  /** Consumers whose links are detached, and whose deliveries may still get an outcome. */
  private final List<AckBatch> suspended = new ArrayList<>();

  /** Of annotations on their way to the queues. They count like published messages. */
  private long annotationBytes;

  /** The highest id of a delivery that was requeued because its link had ended. */
  private long lastTakenBack = -1;

  DeliveryOutcomes(Session session, OutgoingMessages outgoing, AckSender acks) {
    this.session = session;
    this.outgoing = outgoing;
    this.acks = acks;
  }

  void onDisposition(Disposition disposition) {
    DeliveryState state = disposition.state();
    OpenTransaction transaction = session.transaction(state);
    DeliveryState outcome =
        state instanceof DeliveryState.Transactional part ? part.outcome() : state;
    boolean isOutcome = outcome != null && !(outcome instanceof DeliveryState.Received);
    if (!disposition.isReceiver() || !(isOutcome || disposition.settled())) {
      return; // this node has settled the client's messages itself
    }
    Kind kind = kind(outcome);
    Feedback feedback =
        outcome instanceof DeliveryState.Modified modified ? feedback(modified) : null;
    long first = outgoing.deliveryId(disposition.first());
    long last = outgoing.deliveryId(disposition.last());
    int before = outgoing.unacked().count();
    outgoing
        .unacked()
        .removeRange(
            first,
            last,
            transaction == null
                ? (id, batch, position) -> send(kind, batch, position, feedback)
                : (id, batch, position) ->
                    transaction
                        .held()
                        .hold(new Transaction.HeldAck(id, batch, position, kind, feedback)));
    boolean isAnyMissing = before - outgoing.unacked().count() <= last - first;
    if (transaction != null && kind != Kind.REQUEUE && isAnyMissing && first <= lastTakenBack) {
      transaction.fail("a delivery of the transaction was requeued when its link ended");
    }
    if (!disposition.settled()) {
      session.write(new Disposition(false, disposition.first(), disposition.last(), true, state));
    }
    session.requestFlush();
  }

  private void send(Kind kind, AckBatch batch, long position, @Nullable Feedback feedback) {
    acks.add(kind, batch, position, feedback);
    if (feedback != null && feedback.getAnnotationsCount() > 0) {
      annotationBytes += feedback.getSerializedSize();
      session.connection().flowControl().onPublish(feedback.getSerializedSize());
    }
  }

  void onAckAnswered() {
    if (annotationBytes > 0 && acks.isDone()) {
      session.connection().flowControl().onPublishAnswered(annotationBytes);
      annotationBytes = 0;
    }
  }

  /** A delivery that is settled without an outcome was released: the default outcome of sources. */
  private static Kind kind(@Nullable DeliveryState state) {
    if (state instanceof DeliveryState.Accepted) {
      return Kind.ACK;
    }
    boolean isRejected =
        state instanceof DeliveryState.Rejected
            || (state instanceof DeliveryState.Modified modified && modified.undeliverableHere());
    return isRejected ? Kind.REJECT : Kind.REQUEUE;
  }

  private static Feedback feedback(DeliveryState.Modified modified) {
    return Feedback.newBuilder()
        .setFailed(modified.deliveryFailed())
        .setRetryAtMs(DeliveryTime.timeMs(modified.annotations()))
        .addAllAnnotations(AddedAnnotations.encode(modified.annotations()))
        .build();
  }

  // ---- without an outcome

  /** As in RabbitMQ, deliveries fail with their session, and a detach only releases them. */
  void onConsumerEnded(Link link, AckBatch consumer) {
    if (link.isSuspended() && session.hasTransaction()) {
      suspend(consumer);
    } else {
      requeue(consumer, link.isEndedBySession() ? Feedbacks.FAILED : null);
    }
  }

  private void requeue(AckBatch consumer, @Nullable Feedback feedback) {
    outgoing
        .unacked()
        .removeAll(
            consumer,
            (id, batch, position) -> {
              lastTakenBack = Math.max(lastTakenBack, id);
              acks.add(Kind.REQUEUE, batch, position, feedback);
            });
  }

  /**
   * Tells the client that the queue has taken the messages of a consumer back (specification
   * 2.6.12). No later outcome has an effect on them.
   *
   * @param isSettled false leaves it to the client to settle them
   */
  void release(AckBatch consumer, boolean isSettled) {
    UnackedDeliveries.Receiver tell =
        (id, batch, position) -> {
          long wire = id & 0xffff_ffffL;
          lastTakenBack = Math.max(lastTakenBack, id);
          session.write(
              new Disposition(false, wire, wire, isSettled, new DeliveryState.Released()));
        };
    if (isSettled) {
      outgoing.unacked().removeAll(consumer, tell);
    } else {
      outgoing.unacked().forEach(consumer, tell);
    }
    session.requestFlush();
  }

  /**
   * The client has detached a consumer's link without closing it, so outcomes may follow
   * (specification 2.7.6). Clients written for RabbitMQ expect the messages back in their queue at
   * once. But they have no transactions: during one, the deliveries wait for its discharge.
   */
  private void suspend(AckBatch consumer) {
    suspended.add(consumer);
    session
        .connection()
        .socket()
        .schedule(SUSPENSION_MS, () -> session.events().post(() -> endSuspension(consumer)));
  }

  private void endSuspension(AckBatch consumer) {
    if (suspended.remove(consumer)) {
      requeue(consumer, null);
      session.requestFlush();
    }
  }

  /** A transaction or the session has ended, or the client wants messages again. */
  void endSuspensions() {
    List.copyOf(suspended).forEach(this::endSuspension);
  }
}
