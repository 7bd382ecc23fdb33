package io.quorate.raftqueue.api.catalog;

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

  public boolean toExchange() {
    return !toQueue;
  }

  /** Adds it. */
  public CatalogChange toBind() {
    return new CatalogChange.Bind(this);
  }

  /** Removes it. */
  public CatalogChange toUnbind() {
    return new CatalogChange.Unbind(this);
  }
}
