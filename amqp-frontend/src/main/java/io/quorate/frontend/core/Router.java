package io.quorate.frontend.core;

import io.quorate.amqp.Errors;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.frontend.message.PublishHeaders;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.ExchangeDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.RoutedMessage;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Finds the queues that messages go to, for every protocol. For the connection's thread. */
public final class Router {

  /** How long an empty route counts as certain after the catalog was refreshed. */
  private static final long EMPTY_ROUTE_NANOS = 500_000_000L;

  private final Broker broker;
  private final LongSupplier nanoClock;
  private boolean isRefreshed;
  private long refreshedNanos;

  public Router(FrontendContext context) {
    this(context.broker(), context.nanoClock());
  }

  public Router(Broker broker, LongSupplier nanoClock) {
    this.broker = broker;
    this.nanoClock = nanoClock;
  }

  /**
   * Whether an exchange that a client wants to publish to exists.
   *
   * @throws ProtocolException if it is internal
   */
  public boolean hasExchange(String vhost, String name) {
    if (name.isEmpty()) {
      return true;
    }
    ExchangeDefinition exchange = broker.catalog().exchange(vhost, name);
    if (exchange != null && exchange.internal()) {
      throw Errors.internalExchange(name, vhost);
    }
    return exchange != null;
  }

  /** Whether a message asks an exchange of the type {@code x-delayed-message} for a delay. */
  public boolean isDelaying(String vhost, String name, RoutedMessage message) {
    if (!message.headers().containsKey(PublishHeaders.DELAY)) {
      return false;
    }
    ExchangeDefinition exchange = broker.catalog().exchange(vhost, name);
    return exchange != null && exchange.type().equals("x-delayed-message");
  }

  /**
   * The queues that a message goes to; null if the exchange does not exist.
   *
   * @param exchange as the client has named it
   * @throws ProtocolException if the exchange is internal
   */
  public @Nullable List<QueueRef> route(
      String vhost, String exchange, List<String> routingKeys, RoutedMessage message) {
    return hasExchange(vhost, exchange)
        ? routeInternally(vhost, exchange, routingKeys, message)
        : null;
  }

  /** As {@link #route}, for an exchange that the broker has chosen. It may be internal. */
  public @Nullable List<QueueRef> routeInternally(
      String vhost, String exchange, List<String> routingKeys, RoutedMessage message) {
    List<QueueRef> queues =
        routingKeys.size() == 1
            ? broker.catalog().route(vhost, exchange, routingKeys.get(0), message)
            : broker.catalog().route(vhost, exchange, routingKeys, message);
    return queues == null ? null : withoutLost(queues);
  }

  /** Those of the queues of a message that still exist when its transaction is committed. */
  public List<QueueRef> existing(List<QueueRef> queues) {
    Catalog catalog = broker.catalog();
    return withoutLost(queues.stream().filter(queue -> catalog.queue(queue.id()) != null).toList());
  }

  /**
   * Removes queues that were lost with their node. They must not turn the confirm of a message that
   * other queues accepted into a nack. Without any other queue the message is unroutable.
   */
  private List<QueueRef> withoutLost(List<QueueRef> queues) {
    for (int i = 0; i < queues.size(); i++) {
      if (isLost(queues.get(i))) {
        return queues.stream().filter(queue -> !isLost(queue)).toList();
      }
    }
    return queues;
  }

  private boolean isLost(QueueRef queue) {
    return !queue.replicated() && broker.isLost(queue);
  }

  /** The catalog was refreshed. */
  public void onRefreshed() {
    refreshedNanos = nanoClock.getAsLong();
    isRefreshed = true;
  }

  /** This node may not know a new queue or binding yet: the catalog is refreshed now and then. */
  public boolean isEmptyRouteCertain() {
    return isRefreshed && nanoClock.getAsLong() - refreshedNanos < EMPTY_ROUTE_NANOS;
  }
}
