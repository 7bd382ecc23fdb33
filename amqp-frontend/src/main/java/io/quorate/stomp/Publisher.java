package io.quorate.stomp;

import io.quorate.frontend.core.DropReason;
import io.quorate.frontend.core.FrontendMetrics;
import io.quorate.frontend.core.Publishing;
import io.quorate.frontend.core.Transaction.HeldMessage;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.frontend.message.StompFormat;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueRef;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The frames SEND of a connection. */
final class Publisher {

  private final StompConnection connection;
  private final FrontendMetrics metrics;
  private final Publishing publishing;
  private final Queues queues;
  private final Subscriptions subscriptions;
  private final Transactions transactions;
  private int unconfirmed;

  Publisher(
      StompConnection connection,
      Publishing publishing,
      Queues queues,
      Subscriptions subscriptions,
      Transactions transactions) {
    this.connection = connection;
    this.metrics = connection.context().metrics();
    this.publishing = publishing;
    this.queues = queues;
    this.subscriptions = subscriptions;
    this.transactions = transactions;
  }

  int unconfirmedCount() {
    return unconfirmed;
  }

  void send(Frame frame) {
    if (frame.header("message-id") != null) {
      throw StompException.of("Invalid header", "'message-id' is not allowed on 'SEND'.\n");
    }
    Destination to = Destination.of(frame);
    publishing.open();
    String replyTo = frame.header(StompFormat.REPLY_TO);
    queues.declareIfNamed(
        to,
        frame,
        () -> {
          if (replyTo != null && replyTo.startsWith(Destination.TEMPORARY)) {
            subscriptions.subscribeToReplies(replyTo, queue -> publish(frame, to, queue));
          } else {
            publish(frame, to, replyTo);
          }
        });
  }

  private void publish(Frame frame, Destination to, @Nullable String replyTo) {
    PublishedMessage message =
        StompFormat.toPublished(to.exchange(), to.key(), frame.headers(), replyTo, frame.body());
    route(frame, message, false);
  }

  private void route(Frame frame, PublishedMessage published, boolean isRefreshed) {
    List<QueueRef> routed = publishing.route(published, isRefreshed);
    if (routed == null) {
      connection.await(publishing.refresh(), done -> route(frame, published, true));
      return;
    }
    PublishOptions options = publishing.options(published);
    Message message = published.toStored(options);
    String receipt = frame.header(StompConnection.RECEIPT);
    if (frame.header(Transactions.HEADER) != null) {
      transactions.hold(
          frame, new HeldMessage(message, options, false, published.sizeBytes(), routed));
      return;
    }
    Receipts.Pending pending = connection.receipts().begin(receipt, published.sizeBytes());
    unconfirmed++;
    publishing.send(
        message,
        options,
        routed,
        receipt != null,
        new Publishing.InFlight(publishing) {
          @Override
          protected void onAnswered(Outcome result) {
            // UNROUTED here means that its queue was deleted meanwhile.
            count(result == Outcome.ACCEPTED ? result : Outcome.REJECTED, receipt != null);
            String quota =
                result == Outcome.REJECTED && receipt == null
                    ? publishing.quotaRefusal(routed)
                    : null;
            if (quota != null) {
              connection.onFailure(StompException.named("PRECONDITION_FAILED", quota));
            }
            pending.finish(result == Outcome.ACCEPTED);
          }

          @Override
          protected void onUnroutable() {
            count(Outcome.UNROUTED, receipt != null);
            pending.finish(true);
          }
        });
  }

  private void count(Outcome result, boolean hasReceipt) {
    unconfirmed--;
    if (result == Outcome.UNROUTED) {
      metrics.dropped(DropReason.UNROUTABLE);
    } else if (result == Outcome.REJECTED && !hasReceipt) {
      metrics.dropped(DropReason.QUEUE_REFUSED);
    }
    if (hasReceipt && result == Outcome.REJECTED) {
      metrics.refused(1);
    } else if (hasReceipt) {
      metrics.confirmed(1);
    }
  }
}
