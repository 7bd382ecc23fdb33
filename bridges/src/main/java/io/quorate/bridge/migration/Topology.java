package io.quorate.bridge.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.bridge.PlainTables;
import io.quorate.raftqueue.api.BindingDefinition;
import io.quorate.raftqueue.api.ExchangeDefinition;
import io.quorate.raftqueue.api.QueueDefinition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The queues, exchanges and bindings of a virtual host in one broker. Their arguments are {@link
 * PlainTables}, so that those of both brokers can be compared.
 */
record Topology(
    Map<String, Queue> queues,
    Map<String, ExchangeDefinition> exchanges,
    Set<BindingDefinition> bindings) {

  /** Of the twins in both brokers, and of the exchanges through which queues push. */
  static final String OWN_PREFIX = "quorate.migration.";

  private static final String TWIN_OF = "x-twin-of";

  /** A twin whose bridge is gone must not collect messages for ever. */
  private static final long TWIN_EXPIRES_MS = 10 * 60_000;

  private static final int MAX_NAME_BYTES = 255;

  Topology() {
    this(new HashMap<>(), new HashMap<>(), new HashSet<>());
  }

  /**
   * @param isDown whether its node is away; RabbitMQ 3 does not list its bindings then
   */
  record Queue(
      String name,
      boolean durable,
      boolean exclusive,
      boolean autoDelete,
      Map<String, Object> arguments,
      boolean isDown) {

    static Queue of(QueueDefinition queue) {
      return new Queue(
          queue.name(),
          queue.durable(),
          queue.exclusive(),
          queue.autoDelete(),
          PlainTables.of(queue.arguments()),
          false);
    }

    /** Whether the other broker can have a queue with this name. */
    boolean canBeCopied() {
      return !exclusive && !name.startsWith("amq.");
    }

    /** Whether it belongs to its present clients, and so exists only in their broker. */
    boolean isTemporary() {
      return autoDelete || !canBeCopied();
    }

    /** Whether both brokers are to have it. */
    boolean isShared() {
      return !isTemporary() && original() == null;
    }

    boolean isStream() {
      return "stream".equals(arguments.get("x-queue-type"));
    }

    /** The temporary queue in the other broker that this twin collects for; null for no twin. */
    @Nullable String original() {
      return name.startsWith(OWN_PREFIX) && arguments.get(TWIN_OF) instanceof String of ? of : null;
    }

    Queue twin() {
      Map<String, Object> marks =
          Map.of(
              TWIN_OF,
              name,
              "x-queue-type",
              "classic",
              "x-internal-purpose",
              "migration",
              "x-expires",
              TWIN_EXPIRES_MS);
      return new Queue(ownName(name), true, false, false, marks, false);
    }
  }

  /** The name of the twin or the exchange that the migration declares for a queue. */
  static String ownName(String queue) {
    String name = OWN_PREFIX + queue;
    return name.getBytes(UTF_8).length <= MAX_NAME_BYTES
        ? name
        : OWN_PREFIX + UUID.nameUUIDFromBytes(queue.getBytes(UTF_8));
  }

  /** Null if the binding leads to an exchange, or if its queue is missing. */
  @Nullable Queue queueOf(BindingDefinition binding) {
    return binding.toQueue() ? queues.get(binding.destination()) : null;
  }

  /** Whether the destination of a binding exists, and is not only for this broker. */
  boolean sharesDestination(BindingDefinition binding) {
    Queue queue = queueOf(binding);
    return binding.toQueue()
        ? queue != null && queue.isShared() && !queue.isDown()
        : exchanges.containsKey(binding.destination());
  }
}
