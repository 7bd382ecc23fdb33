package io.quorate.raftqueue.api.catalog;

import io.quorate.raftqueue.api.catalog.CatalogChange.BindExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.BindQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.UnbindExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.UnbindQueue;
import java.util.Map;

/**
 * A binding, by the names of its ends.
 *
 * @param source an exchange
 * @param toQueue whether {@code destination} names a queue; otherwise it names an exchange
 */
public record BindingDefinition(
    String vhost,
    String source,
    boolean toQueue,
    String destination,
    String routingKey,
    Map<String, Object> arguments) {

  /** Adds it. */
  public CatalogChange toBind() {
    return toQueue
        ? new BindQueue(vhost, source, destination, routingKey, arguments)
        : new BindExchange(vhost, source, destination, routingKey, arguments);
  }

  /** Removes it. */
  public CatalogChange toUnbind() {
    return toQueue
        ? new UnbindQueue(vhost, source, destination, routingKey, arguments)
        : new UnbindExchange(vhost, source, destination, routingKey, arguments);
  }
}
