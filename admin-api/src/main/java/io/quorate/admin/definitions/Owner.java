package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Whom a queue or an exchange belongs to. That decides what files have to do with it. */
enum Owner {
  /** An operator or an application has declared it. Only these does an apply declare or remove. */
  USER,
  /** Every virtual host has this exchange, so files have only its bindings. */
  VHOST,
  /**
   * It comes and goes with a client or a bridge. An export has it, so that a cluster which takes
   * the place of this one collects their messages too.
   */
  CLIENT,
  /** It is an exclusive or a server-named queue, which no file can declare. */
  CONNECTION,
  /** The broker keeps its own state there. */
  BROKER;

  private static final String RESERVED = "amq.";

  private static final List<String> OF_CLIENTS =
      List.of(
          InternalQueues.AMQP_SUBSCRIPTION,
          InternalQueues.STOMP_SUBSCRIPTION,
          InternalQueues.SHOVEL);

  private static final List<String> OF_BRIDGES =
      List.of(InternalQueues.FEDERATION, InternalQueues.MIGRATION);

  static Owner ofQueue(
      String name, boolean isExclusive, boolean isAutoDelete, Map<String, Object> arguments) {
    QueueRole role = QueueRole.of(name, arguments);
    if (isExclusive || name.startsWith(RESERVED)) {
      return CONNECTION;
    } else if (!role.has(QueueRole.Rule.IS_EXPORTED)) {
      return BROKER;
    }
    return isAutoDelete
            || role != QueueRole.ORDINARY
            || OF_CLIENTS.stream().anyMatch(name::startsWith)
            || isOfBridge(name, arguments)
        ? CLIENT
        : USER;
  }

  static Owner of(QueueDefinition queue) {
    return ofQueue(queue.name(), queue.exclusive(), queue.autoDelete(), queue.arguments());
  }

  static Owner of(ExchangeDefinition exchange) {
    return InternalQueues.isOwnExchange(exchange)
        ? BROKER
        : ofExchange(exchange.name(), exchange.arguments());
  }

  private static Owner ofExchange(String name, Map<String, Object> arguments) {
    if (name.isEmpty() || name.startsWith(RESERVED)) {
      return VHOST;
    }
    return isOfBridge(name, arguments) ? CLIENT : USER;
  }

  private static boolean isOfBridge(String name, Map<String, Object> arguments) {
    return arguments.containsKey(InternalQueues.PURPOSE)
        || OF_BRIDGES.stream().anyMatch(name::startsWith);
  }

  /** What is no queue and no exchange belongs to a user. */
  static Owner of(Definition definition) {
    ExchangeDefinition exchange = definition.exchange();
    if (definition.change() instanceof CatalogChange.DeclareQueue c) {
      return ofQueue(c.name(), c.exclusive(), c.autoDelete(), c.arguments());
    }
    return exchange == null ? USER : of(exchange);
  }

  /** Null if the catalog lacks the queue or the exchange. */
  static @Nullable Owner find(Catalog catalog, Resource resource) {
    if (resource.isQueue()) {
      QueueDefinition queue = catalog.queue(resource.vhost(), resource.name());
      return queue == null ? null : of(queue);
    }
    ExchangeDefinition exchange = catalog.exchange(resource.vhost(), resource.name());
    return exchange == null ? null : of(exchange);
  }

  /** As far as the name alone tells. */
  static Owner ofName(Resource resource) {
    return resource.isQueue()
        ? ofQueue(resource.name(), false, false, Map.of())
        : ofExchange(resource.name(), Map.of());
  }

  /** Whether an export has the queue or the exchange, and an import declares it. */
  boolean isExported() {
    return this == USER || this == CLIENT;
  }

  /** An export has a binding if this holds for both ends. */
  boolean hasExportedBindings() {
    return isExported() || this == VHOST;
  }

  /** An apply adds or removes a binding if this holds for both ends. */
  boolean hasAppliedBindings() {
    return this == USER || this == VHOST;
  }
}
