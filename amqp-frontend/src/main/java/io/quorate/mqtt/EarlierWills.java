package io.quorate.mqtt;

import io.quorate.frontend.core.connection.ProtocolQueues;
import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.message.MqttFormat;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Settles the {@link Will} of a client's earlier connection before the next one is answered, so
 * that "offline" never follows the client's "online". The earlier connection may be ending, or be
 * lost with its node.
 */
final class EarlierWills {

  private static final int MAX_BODY = 0xffff;
  private static final int POLL_MS = 10;

  /** After so many looks at a will that does not leave, a duplicate is better than none. */
  private static final int MAX_POLLS = 500;

  private final MqttConnection connection;
  private final Broker broker;
  private final ProtocolQueues queues;
  private final SessionStore store;

  EarlierWills(MqttConnection connection, SessionStore store) {
    this.store = store;
    this.connection = connection;
    this.broker = connection.context().broker();
    this.queues = connection.context().protocolQueues();
  }

  /**
   * Completes when the subscribers' queues have the will, and its own queue is deleted.
   *
   * @param isResumed whether the session goes on: then a will with a delay is not published
   */
  CompletableFuture<Boolean> settle(boolean isResumed) {
    return settle(store.findWill(false), true)
        .thenCombine(settle(store.findWill(true), !isResumed), (one, other) -> true);
  }

  private CompletableFuture<Boolean> settle(@Nullable QueueDefinition queue, boolean isDue) {
    if (queue == null) {
      return CompletableFuture.completedFuture(true);
    }
    // From now on the earlier connection cannot publish the will: it is requeued with a delay.
    return store
        .takeOver(queue, connection.events().listener(none -> {}, () -> {}))
        .thenCompose(
            consumer ->
                publishOnce(queue, isDue, MAX_POLLS)
                    .whenComplete((done, error) -> consumer.cancel()))
        .exceptionallyCompose(
            error ->
                RefusedException.is(error, Reason.NOT_FOUND) // the client had disconnected
                    ? CompletableFuture.completedFuture(true)
                    : CompletableFuture.failedFuture(error))
        .thenCompose(done -> store.deleteWill(queue));
  }

  /** A will that is not delayed is on its way as a dead letter already. */
  private CompletableFuture<Boolean> publishOnce(QueueDefinition queue, boolean isDue, int polls) {
    return broker
        .peek(queue.ref(), new PeekOptions(PeekOptions.FRONT, false, 1, MAX_BODY))
        .thenCompose(
            page -> {
              if (page.messages().isEmpty()) {
                return CompletableFuture.completedFuture(true);
              }
              PeekedMessage will = page.messages().get(0);
              if (will.getState() != PeekedMessage.State.DELAYED && polls > 0) {
                return pause().thenCompose(done -> publishOnce(queue, isDue, polls - 1));
              }
              return isDue || will.getState() == PeekedMessage.State.DEAD_LETTER
                  ? publish(queue, will.getDelivery().getMessage())
                  : CompletableFuture.completedFuture(true);
            });
  }

  private CompletableFuture<Boolean> pause() {
    CompletableFuture<Boolean> passed = new CompletableFuture<>();
    connection
        .events()
        .post(() -> connection.socket().scheduleBeyondClose(POLL_MS, () -> passed.complete(true)));
    return passed;
  }

  private CompletableFuture<Boolean> publish(QueueDefinition queue, Message will) {
    return connection
        .node()
        .retained()
        .prepare(queue.vhost(), Will.isRetained(queue))
        .thenCompose(exchange -> publish(queue.vhost(), exchange, will));
  }

  private CompletableFuture<Boolean> publish(String vhost, String exchange, Message will) {
    FrontendMetrics metrics = connection.context().metrics();
    Map<String, Object> headers = MqttFormat.headers(will);
    List<QueueRef> routed =
        broker.catalog().route(vhost, exchange, MqttFormat.routingKey(will), () -> headers);
    if (routed == null || routed.isEmpty()) {
      metrics.dropped(DropReason.UNROUTABLE);
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> published = new CompletableFuture<>();
    Message sent = MqttFormat.publishWill(will, System.currentTimeMillis());
    Completion then =
        outcome -> {
          metrics.publishedUnconfirmed(outcome);
          if (outcome == Outcome.UNKNOWN) { // the will stays in its queue
            published.completeExceptionally(
                new RefusedException(Reason.UNAVAILABLE, "the last will was not published"));
          } else {
            published.complete(true);
          }
        };
    boolean isRetained = exchange.equals(RetainedMessages.NAME);
    queues.store(
        sent,
        routed,
        isRetained
            ? new LateCopies(broker.catalog(), queues, vhost).onRetained(sent, routed, then)
            : then);
    return published;
  }
}
