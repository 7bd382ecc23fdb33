package io.quorate.raftqueue.api.catalog;

import java.util.Map;

/**
 * @param type {@code direct}, {@code fanout}, {@code topic}, {@code headers}, {@code
 *     x-consistent-hash}, {@code x-modulus-hash} or {@code x-random}
 * @param internal cannot be published to by clients
 * @param arguments AMQP table values as Java objects (see {@link CatalogChange})
 */
public record ExchangeDefinition(
    String vhost,
    String name,
    String type,
    boolean durable,
    boolean autoDelete,
    boolean internal,
    Map<String, Object> arguments) {

  /** Whether it compares routing keys with patterns, at once or after a delay. */
  public boolean isTopic() {
    return routesAs("topic");
  }

  /** Whether it has a type, or routes as that type after a delay. */
  boolean routesAs(String other) {
    return type.equals(other)
        || (type.equals("x-delayed-message") && other.equals(arguments.get("x-delayed-type")));
  }
}
