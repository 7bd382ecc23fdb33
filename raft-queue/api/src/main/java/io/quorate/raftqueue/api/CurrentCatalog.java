package io.quorate.raftqueue.api;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RoutedMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Proof that this node's catalog has every change that was answered before the proof was asked for.
 * Whoever confirms a message finds its queues here. A proof serves the requests that had arrived by
 * then, and no later ones. Rights and settings must be read after it.
 */
public final class CurrentCatalog {
  private final Broker broker;

  private CurrentCatalog(Broker broker) {
    this.broker = broker;
  }

  /** Returns null if the caller has to {@link #await} the proof. Cheap enough for each message. */
  public static @Nullable CurrentCatalog ifKnown(Broker broker) {
    return broker.isCatalogCurrent() ? new CurrentCatalog(broker) : null;
  }

  /** Fails with UNAVAILABLE if the catalog has no leader within {@code request.timeout}. */
  public static CompletableFuture<CurrentCatalog> await(Broker broker) {
    return broker.isCatalogCurrent()
        ? CompletableFuture.completedFuture(new CurrentCatalog(broker))
        : broker.awaitCurrentCatalog().thenApply(current -> new CurrentCatalog(broker));
  }

  /**
   * The queues of a message, without those that were lost with their node; null without the
   * exchange.
   */
  public @Nullable List<QueueRef> route(
      String vhost, String exchange, List<String> keys, RoutedMessage message) {
    List<QueueRef> queues =
        keys.size() == 1
            ? broker.catalog().route(vhost, exchange, keys.get(0), message)
            : broker.catalog().route(vhost, exchange, keys, message);
    return queues == null ? null : broker.withoutLost(queues);
  }
}
