package io.quorate.raftqueue.api.catalog;

import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * @param owner for an exclusive queue the connection that owns it, else null
 * @param arguments AMQP table values as Java objects (see {@link CatalogChange})
 */
public record QueueDefinition(
    QueueRef ref,
    String vhost,
    String name,
    boolean durable,
    boolean exclusive,
    boolean autoDelete,
    @Nullable String owner,
    Map<String, Object> arguments) {

  public QueueDefinition withArguments(Map<String, Object> others) {
    return new QueueDefinition(ref, vhost, name, durable, exclusive, autoDelete, owner, others);
  }

  public QueueDefinition withShard(int shard) {
    QueueRef moved = new QueueRef(ref.id(), shard);
    return new QueueDefinition(
        moved, vhost, name, durable, exclusive, autoDelete, owner, arguments);
  }

  /** As declared, for users: {@code classic}, {@code quorum} or {@code stream}. */
  public String type() {
    return String.valueOf(arguments.getOrDefault("x-queue-type", "classic"));
  }

  public boolean isStream() {
    return QueueType.STREAM.label().equals(arguments.get("x-queue-type"));
  }

  /** What the queue is for. */
  public QueueRole role() {
    return QueueRole.of(name, arguments);
  }

  /** Whether its role has a rule. */
  public boolean has(QueueRole.Rule rule) {
    return role().has(rule);
  }

  /**
   * The name of the queue whose messages it has: the source of a transit queue, the deleted queue
   * of a remnant, or else its own.
   */
  public String source() {
    return Objects.requireNonNullElse(TransitQueue.source(arguments), declaredName());
  }

  /**
   * Whether its consumer decides if a message that was delivered before has expired. A client of
   * MQTT may hold the packet id of a message that its session has sent, and would take a later
   * message with that id for a duplicate (MQTT-4.3.3-7).
   */
  public boolean leavesExpiryToConsumer() {
    return role() == QueueRole.MQTT_SESSION;
  }

  /**
   * Whether a message can expire while it waits for its retry. The will of an MQTT client cannot:
   * its expiry publishes it, and its retry delay is the Will Delay Interval (MQTT-3.1.3-9).
   */
  public boolean canExpireBeforeRetry() {
    return role() != QueueRole.WILL;
  }

  /** The name for policies and for the headers of dead letters, which a {@link Remnant} keeps. */
  public String declaredName() {
    return Objects.requireNonNullElse(Remnant.formerName(name, arguments), name);
  }

  public QueueType queueType() {
    return QueueType.of(arguments);
  }
}
