package io.quorate.frontend.core.consuming;

import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.MessageTap;
import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.Feedbacks;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the deliveries of a queue that their client does not get, by the {@link DropReason.Fate} of
 * the reason.
 */
public record Withheld(FrontendContext context, MessageTap tap, QueueDefinition queue) {

  private static final Logger LOG = LoggerFactory.getLogger(Withheld.class);

  /**
   * @param batch takes the acks of the delivery; null if the queue has removed it without one
   */
  public void drop(
      Delivery delivery, DropReason reason, AckSender sender, @Nullable AckBatch batch) {
    context.metrics().dropped(reason);
    tap.watch().onWithheld(queue, delivery, reason);
    boolean isKept = reason.fate() != DropReason.Fate.ASKED_FOR;
    if (batch != null && isKept) {
      sender.add(AckBatch.Kind.REJECT, batch, delivery.getPosition(), Feedbacks.UNDELIVERABLE);
    } else if (batch != null) {
      sender.add(AckBatch.Kind.ACK, batch, delivery.getPosition());
    } else if (isKept && context.broker().trash().whyNotKept(queue) == null) {
      keep(delivery);
    }
  }

  /** The message counts in the node's memory meanwhile, so that the queues wait for the trash. */
  private void keep(Delivery delivery) {
    Broker broker = context.broker();
    CompletableFuture<Void> kept =
        broker
            .trash()
            .keep(
                queue.vhost(),
                queue.name(),
                TrashEntry.Cause.UNDELIVERABLE,
                List.of(delivery.getMessage()));
    broker
        .memory()
        .output()
        .countDuring(MessageSize.inFlight(delivery.getMessage()), kept)
        .exceptionally(
            failure -> {
              LOG.warn("the trash has not taken a message for a consumer without acks");
              return null;
            });
  }
}
