package io.quorate.raftqueue.api;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The queues in which the broker keeps its own state. Policies, limits of virtual hosts, lists and
 * exports leave them out. The queues of MQTT sessions and shared subscriptions are not among them:
 * they have the messages of users, and policies are the way to limit those.
 *
 * <p>An internal queue is known by its name together with its arguments. That holds for the queues
 * that release 0.1.0 has stored too, and a user's queue with a similar name stays an ordinary one.
 */
public final class InternalQueues {

  /** The queue of MQTT's retained messages, and the exchange that leads to it. */
  public static final String MQTT_RETAINED = "mqtt.retained";

  /** The prefix of the queue that has the will of an MQTT client. */
  public static final String MQTT_WILL = "mqtt-will-";

  /** The prefix of the queue that has the QoS 2 packet ids of an MQTT session. */
  public static final String MQTT_PACKETS = "mqtt-packets-";

  /** The prefix of the empty queue by which an MQTT connection holds its client id. */
  public static final String MQTT_CLIENT = "amq.mqtt-client-";

  /** The prefix of the queue for the direct replies to a channel. */
  public static final String DIRECT_REPLIES = "amq.rabbitmq.reply-to.";

  /**
   * An argument that a restore gives to the queue of each MQTT session, whose packet ids it
   * deletes.
   */
  public static final String MQTT_RESTORED = "x-mqtt-restored";

  private static final Set<String> WILL_ARGUMENTS =
      Set.of("x-message-ttl", "x-dead-letter-routing-key", "x-delayed-retry-type", "x-expires");
  private static final Set<String> PACKETS_ARGUMENTS = Set.of("x-queue-type", "x-expires");

  private InternalQueues() {}

  /** Whether a queue with this name and these arguments is internal. */
  public static boolean includes(String name, Map<String, ?> arguments) {
    return name.startsWith(DIRECT_REPLIES) || isOfMqtt(name, arguments);
  }

  /** Whether it is one of the internal queues of MQTT. */
  public static boolean isOfMqtt(String name, Map<String, ?> arguments) {
    return name.startsWith(MQTT_CLIENT) // no client can declare a name with "amq."
        || hasWill(name, arguments)
        || hasPacketIds(name, arguments)
        || (name.equals(MQTT_RETAINED) && Boolean.TRUE.equals(arguments.get("x-last-value")));
  }

  /** Whether it is the queue for the will of an MQTT client. */
  public static boolean hasWill(String name, Map<String, ?> arguments) {
    return name.startsWith(MQTT_WILL) && arguments.keySet().containsAll(WILL_ARGUMENTS);
  }

  /** Whether it is the queue for the packet ids of an MQTT session. */
  public static boolean hasPacketIds(String name, Map<String, ?> arguments) {
    return name.startsWith(MQTT_PACKETS)
        && arguments.containsKey("x-expires")
        && PACKETS_ARGUMENTS.containsAll(arguments.keySet());
  }

  /** The bindings that lead a retained message to the subscribers and to its queue. */
  public static List<BindingDefinition> retainedBindings(String vhost) {
    return List.of(
        new BindingDefinition(vhost, MQTT_RETAINED, false, "amq.topic", "", Map.of()),
        new BindingDefinition(vhost, MQTT_RETAINED, true, MQTT_RETAINED, "", Map.of()));
  }

  /** Whether it is the exchange that the broker declares for retained messages. */
  public static boolean isOwnExchange(@Nullable ExchangeDefinition exchange) {
    return exchange != null && exchange.name().equals(MQTT_RETAINED) && exchange.internal();
  }
}
