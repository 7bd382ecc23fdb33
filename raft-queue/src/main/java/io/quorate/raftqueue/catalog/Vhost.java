package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.BrokerObserver;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.catalog.routing.Destination;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import io.quorate.raftqueue.catalog.routing.QueueDestination;
import io.quorate.raftqueue.catalog.routing.RoutingTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One virtual host. An auto-delete exchange is deleted when it loses the last binding of which it
 * is the source, except when a lost queue is replaced.
 */
final class Vhost {

  /** Predeclared exchanges: types by name. */
  private static final Map<String, String> PREDECLARED =
      Map.of(
          RoutingTable.DEFAULT_EXCHANGE,
          "direct",
          "amq.direct",
          "direct",
          "amq.fanout",
          "fanout",
          "amq.topic",
          "topic",
          "amq.headers",
          "headers",
          "amq.match",
          "headers");

  private static final List<String> OF_LEVEL_2 =
      List.of(VhostDefinition.TRACE_EXCHANGE, BrokerObserver.EXCHANGE);

  private final Changes changes;
  private volatile VhostDefinition definition;
  private final RoutingTable routes = new RoutingTable(this::addMemory);
  private final BindingTable bindings = new BindingTable(this::onUnbound, this::addMemory);
  private final LongConsumer onMemory;
  private long memory;

  /**
   * @param onMemory learns by how many bytes {@link #memory} changes
   */
  Vhost(VhostDefinition definition, int level, Changes changes, LongConsumer onMemory) {
    this.onMemory = onMemory;
    this.changes = changes;
    this.definition = definition;
    PREDECLARED.forEach(
        (exchange, type) ->
            routes.add(
                new ExchangeNode(
                    new ExchangeDefinition(
                        definition.name(), exchange, type, true, false, false, Map.of()))));
    predeclare(level);
  }

  /** Adds what a feature level brings. Earlier, bindings to it were refused, also in a replay. */
  void predeclare(int level) {
    for (String name : OF_LEVEL_2) {
      if (level >= Release.LEVEL_2 && routes.exchange(name) == null) {
        routes.add(
            new ExchangeNode(
                new ExchangeDefinition(name(), name, "topic", true, false, true, Map.of())));
      }
    }
  }

  static boolean isPredeclared(String exchange) {
    return PREDECLARED.containsKey(exchange) || OF_LEVEL_2.contains(exchange);
  }

  /** About how much memory its exchanges, queues and bindings take, in bytes. */
  long memory() {
    return memory;
  }

  private void addMemory(long bytes) {
    memory += bytes;
    onMemory.accept(bytes);
  }

  private void onUnbound(Binding binding) {
    if (changes.isCollecting()) {
      changes.note(definition(binding), null);
    }
  }

  /** Tells of the exchanges and bindings that come or go with the virtual host. */
  void noteContents(boolean isCreated) {
    bindings.forEach(this::onUnbound); // a new one has none
    for (ExchangeNode exchange : routes.exchanges()) {
      if (!OF_LEVEL_2.contains(exchange.name())) {
        ExchangeDefinition one = exchange.definition();
        changes.note(isCreated ? null : one, isCreated ? one : null);
      }
    }
  }

  String name() {
    return definition.name();
  }

  /** Also for readers without a lock. */
  VhostDefinition definition() {
    return definition;
  }

  void setDefinition(VhostDefinition changed) {
    definition = changed;
  }

  RoutingTable routes() {
    return routes;
  }

  BindingTable bindings() {
    return bindings;
  }

  @Nullable Destination destination(BindingDefinition binding) {
    return binding.toQueue()
        ? routes.queue(binding.destination())
        : routes.exchange(binding.destination());
  }

  /** In an order that restoring the bindings in this order reproduces. */
  List<BindingDefinition> bindingDefinitions() {
    List<BindingDefinition> definitions = new ArrayList<>();
    bindings.forEach(binding -> definitions.add(definition(binding)));
    return definitions;
  }

  List<BindingDefinition> bindingDefinitions(Destination destination) {
    return bindings.of(destination).stream().map(this::definition).toList();
  }

  boolean hasBindingsFrom(String exchange) {
    ExchangeNode source = routes.exchange(exchange);
    return source != null && bindings.hasSource(source);
  }

  int countBindingsFrom(String exchange) {
    ExchangeNode source = routes.exchange(exchange);
    return source == null ? 0 : bindings.from(source).size();
  }

  List<BindingDefinition> bindingDefinitionsFrom(String exchange) {
    ExchangeNode source = routes.exchange(exchange);
    return source == null
        ? List.of()
        : bindings.from(source).stream().map(this::definition).toList();
  }

  private BindingDefinition definition(Binding binding) {
    return new BindingDefinition(
        name(),
        binding.source().name(),
        binding.destination() instanceof QueueDestination,
        binding.destination().name(),
        binding.routingKey(),
        binding.arguments().table());
  }

  /** The queue is in another shard. Exchanges keep routes until their bindings change. */
  void relocate(QueueDestination queue, QueueDefinition changed) {
    Set<Binding> all = bindings.of(queue);
    all.forEach(one -> one.source().unbind(one.routingKey(), one.arguments(), queue));
    routes.redefine(queue, changed);
    all.forEach(one -> one.source().bind(one.routingKey(), one.arguments(), queue));
  }

  void removeQueue(QueueDestination queue) {
    routes.remove(queue);
    removeUnused(bindings.removeDestination(queue));
  }

  /** As {@link #removeQueue}, but keeps auto-delete exchanges. */
  void removeReplacedQueue(QueueDestination queue) {
    routes.remove(queue);
    bindings.removeDestination(queue);
  }

  void removeExchange(ExchangeNode exchange) {
    Deque<ExchangeNode> removed = new ArrayDeque<>();
    removed.add(exchange);
    for (ExchangeNode next = removed.poll(); next != null; next = removed.poll()) {
      routes.remove(next);
      bindings.removeSource(next);
      for (ExchangeNode source : bindings.removeDestination(next)) {
        if (isUnused(source)) {
          removed.add(source);
        }
      }
      changes.note(next.definition(), null);
    }
  }

  boolean has(BindingDefinition binding) {
    ExchangeNode source = routes.exchange(binding.source());
    Destination destination = destination(binding);
    return source != null
        && destination != null
        && bindings.has(Binding.of(binding, source, destination));
  }

  /** Returns whether the binding existed. */
  boolean removeBinding(Binding binding) {
    if (!bindings.remove(binding)) {
      return false;
    }
    if (isUnused(binding.source())) {
      removeExchange(binding.source());
    }
    return true;
  }

  /** Adds a binding of a snapshot. */
  void restore(BindingDefinition binding) {
    ExchangeNode source = routes.exchange(binding.source());
    Destination destination = destination(binding);
    if (source == null || destination == null) {
      throw new IllegalArgumentException("binding without an exchange or queue: " + binding);
    }
    bindings.add(Binding.of(binding, source, destination));
  }

  private void removeUnused(Collection<ExchangeNode> sources) {
    for (ExchangeNode source : sources) {
      if (isUnused(source)) {
        removeExchange(source);
      }
    }
  }

  /** Whether an exchange that has lost a binding must be deleted. */
  private boolean isUnused(ExchangeNode source) {
    return source.definition().autoDelete() && !bindings.hasSource(source);
  }
}
