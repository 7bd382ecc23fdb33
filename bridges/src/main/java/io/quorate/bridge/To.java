package io.quorate.bridge;

import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The queue or exchange that a bridge publishes to, in this cluster or in another broker.
 *
 * @param uris and {@code user} as in {@link From}
 * @param exchange null for that of each message; {@code routingKey} likewise
 * @param queue null to route the messages
 * @param queueArguments of the durable queue that is declared if there is none; null to wait for it
 * @param purpose decides the rules in this cluster
 * @param isMandatory whether a message that no queue takes makes the bridge fail; otherwise it is
 *     {@linkplain Destination.Listener#onUnroutable unroutable}
 */
public record To(
    List<BridgeUri> uris,
    String user,
    @Nullable String exchange,
    @Nullable String routingKey,
    @Nullable String queue,
    @Nullable Map<String, Object> queueArguments,
    Purpose purpose,
    boolean isMandatory)
    implements Destination.Place {

  /** An exchange, with the key of each message. A local one is written with all rights. */
  public static To exchange(List<BridgeUri> uris, String exchange) {
    return new To(uris, "", exchange, null, null, null, Purpose.FORWARD, false);
  }

  /** The exchange and the key of each message, which must reach a queue. */
  public static To routed(List<BridgeUri> uris) {
    return new To(uris, "", null, null, null, null, Purpose.FORWARD, true);
  }

  /** A queue that others declare. A local one is written with all rights, and keeps the route. */
  public static To queue(List<BridgeUri> uris, String queue, Purpose purpose) {
    return new To(uris, "", null, null, queue, null, purpose, true);
  }

  /**
   * Whether a local queue gets messages with the exchange and routing key that they have, since it
   * is their own queue. Otherwise they come through the default exchange.
   */
  public boolean keepsRoute() {
    return purpose != Purpose.FORWARD;
  }

  /** The exchange and the routing key of a message that is routed. */
  public List<String> routeOf(Message message) {
    return List.of(
        Objects.requireNonNullElse(exchange, message.getExchange()),
        Objects.requireNonNullElse(routingKey, message.getRoutingKey()));
  }

  /** Names the route of a message for the status. */
  public String describeRoute(Message message) {
    List<String> route = routeOf(message);
    return "the exchange '%s' with the routing key '%s'".formatted(route.get(0), route.get(1));
  }

  /** Whether a missing exchange concerns only some messages. */
  public boolean hasManyExchanges() {
    return !isMandatory && exchange == null;
  }

  /** Whether a missing permission can concern only some messages. */
  public boolean hasManyRoutes() {
    return !isMandatory && (exchange == null || routingKey == null);
  }

  public boolean isLocal() {
    return uris.get(0).isLocal();
  }

  @Override
  public @Nullable QueueDefinition localQueue(Catalog catalog) {
    return isLocal() && queue != null ? catalog.queue(uris.get(0).vhost(), queue) : null;
  }
}
