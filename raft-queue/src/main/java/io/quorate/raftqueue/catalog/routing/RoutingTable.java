package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.RoutedMessage;
import io.quorate.raftqueue.api.catalog.RoutedQueues;
import io.quorate.raftqueue.api.catalog.RoutedQueues.Crossing;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The exchanges and queues of one virtual host. The default exchange has no bindings: the routing
 * key is the name of the queue.
 */
public final class RoutingTable {

  /** The name of the default exchange. */
  public static final String DEFAULT_EXCHANGE = "";

  /** Of a queue or an exchange without names and arguments, with its places in maps. */
  private static final long DEFINITION_BYTES = 500;

  /** Maximum exchanges that a message has passed when a binding may still change its key. */
  private static final int MAX_STOPS = 1_000;

  private final LongConsumer onMemory;
  private int queueCount;
  private int unlimitedCount;
  private final ConcurrentHashMap<String, QueueDestination> queues = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<String, ExchangeNode> exchanges = new ConcurrentHashMap<>();

  /** How many queues and exchanges have chosen each header as their key. */
  private final ConcurrentHashMap<String, Integer> keyHeaders = new ConcurrentHashMap<>();

  /**
   * @param onMemory learns by about how many bytes the memory of the definitions changes
   */
  public RoutingTable(LongConsumer onMemory) {
    this.onMemory = onMemory;
  }

  /** Safe concurrently with a writer. */
  public Set<String> deduplicationHeaders() {
    return keyHeaders.keySet();
  }

  private void countKeyHeader(Map<String, Object> arguments, int sign) {
    if (arguments.get(KeyHeaders.DEDUPLICATION) instanceof String name) {
      keyHeaders.merge(
          name, sign, (before, change) -> before + change == 0 ? null : before + change);
    }
  }

  /** Safe concurrently with a writer. */
  public @Nullable QueueDestination queue(String name) {
    return queues.get(name);
  }

  /** Safe concurrently with a writer. */
  public @Nullable ExchangeNode exchange(String name) {
    return exchanges.get(name);
  }

  /** Those that clients have declared: not the queues for direct replies. */
  public int queueCount() {
    return queueCount;
  }

  /** How many of those of {@link #queueCount} the limit of queues leaves out. */
  public int unlimitedCount() {
    return unlimitedCount;
  }

  /** In no order. */
  public Collection<ExchangeNode> exchanges() {
    return exchanges.values();
  }

  /** A copy, in order of id. */
  public List<QueueDestination> queues() {
    return queues.values().stream()
        .sorted(Comparator.comparingLong(queue -> queue.definition().ref().id()))
        .toList();
  }

  /** Whether a queue is for direct replies; it needs no right, and has no limit. */
  public static boolean isReplyQueue(String name) {
    return name.startsWith(InternalQueues.DIRECT_REPLIES);
  }

  public void add(QueueDestination queue) {
    queues.put(queue.name(), queue);
    count(queue, 1);
  }

  /** The queue has other arguments from now on. */
  public void redefine(QueueDestination queue, QueueDefinition changed) {
    count(queue, -1);
    queue.redefine(changed);
    count(queue, 1);
  }

  private void count(QueueDestination queue, int sign) {
    Map<String, Object> arguments = queue.definition().arguments();
    if (!isReplyQueue(queue.name())) {
      queueCount += sign;
      unlimitedCount += queue.definition().has(QueueRole.Rule.IS_LIMITED) ? 0 : sign;
    }

    QueueDefinition.Former former = queue.definition().former();
    long ofFormer =
        former == null
            ? 0
            : TableValues.memory(former.declared()) + TableValues.memory(former.previous());
    onMemory.accept(sign * (memory(queue.name(), arguments) + ofFormer));
    countKeyHeader(arguments, sign);
  }

  public void add(ExchangeNode exchange) {
    exchanges.put(exchange.definition().name(), exchange);
    onMemory.accept(memory(exchange.name(), exchange.definition().arguments()));
    countKeyHeader(exchange.definition().arguments(), 1);
  }

  private static long memory(String name, Map<String, Object> arguments) {
    return DEFINITION_BYTES + TableValues.memory(name) + TableValues.memory(arguments);
  }

  /** Removes the name. The caller removes the bindings. */
  public void remove(QueueDestination queue) {
    if (queues.remove(queue.name(), queue)) {
      count(queue, -1);
    }
  }

  /** Removes the name. The caller removes the bindings. */
  public void remove(ExchangeNode exchange) {
    if (exchanges.remove(exchange.definition().name(), exchange)) {
      onMemory.accept(-memory(exchange.name(), exchange.definition().arguments()));
      countKeyHeader(exchange.definition().arguments(), -1);
    }
  }

  /**
   * The common cases, without allocation: the default exchange, and a direct exchange with queues
   * only. Can be called concurrently with a writer; the caller must then discard the result.
   *
   * @return null if {@link #route} is needed
   */
  public @Nullable List<QueueRef> routeWithoutLock(String exchange, String routingKey) {
    if (exchange.equals(DEFAULT_EXCHANGE)) {
      QueueDestination queue = queues.get(routingKey);
      return queue == null || !queue.hasDefaultBinding()
          ? List.of()
          : queue.routesByName().queues();
    }
    ExchangeNode node = exchanges.get(exchange);
    if (node == null || !(node.index() instanceof DirectTable table)) {
      return null;
    }
    DestinationSet set = table.find(routingKey);
    if (set == null) {
      return node.alternate() == null ? List.of() : null;
    }
    Routes routes = set.cachedRoutes();
    return routes == null || !routes.exchanges().isEmpty() ? null : routes.queues();
  }

  /**
   * The queues for a message, without duplicates.
   *
   * @param routingKeys at least one; every exchange on the path matches all of them
   * @param message read only as far as the exchanges on the path need
   * @return null if the exchange does not exist; must not be changed
   */
  public @Nullable List<QueueRef> route(
      String exchange, List<String> routingKeys, RoutedMessage message) {
    ExchangeNode start = exchanges.get(exchange);
    if (start == null) {
      return null;
    }
    MessageView view = new MessageView(message);
    List<Routes> found = new ArrayList<>(4);
    match(start, routingKeys, view, found);
    if (found.size() == 1 && found.get(0).exchanges().isEmpty()) {
      return found.get(0).queues();
    }
    return found.isEmpty() && start.alternate() == null
        ? List.of()
        : walk(start, routingKeys, view, found);
  }

  /** An exchange that a message reaches with some routing keys. */
  private record Stop(ExchangeNode exchange, List<String> routingKeys) {}

  /**
   * Follows bindings and alternate exchanges. Visits each exchange once with the same keys, so
   * cycles end; those that change the keys end after {@link #MAX_STOPS}.
   */
  private List<QueueRef> walk(
      ExchangeNode start, List<String> routingKeys, MessageView view, List<Routes> found) {
    Map<QueueRef, String> reached = new LinkedHashMap<>();
    Set<Crossing> crossings = new LinkedHashSet<>();
    Set<Stop> seen = new HashSet<>();
    Deque<Stop> pending = new ArrayDeque<>();
    Stop first = new Stop(start, routingKeys);
    seen.add(first);
    for (Stop stop = first; stop != null; stop = pending.poll()) {
      if (stop != first) {
        view.onForwarded(stop.exchange());
        found.clear();
        match(stop.exchange(), stop.routingKeys(), view, found);
      }
      String here = stop.exchange().name();
      for (Routes routes : stop.routingKeys().size() == 1 ? found : distinct(found)) {
        view.onSteps(
            routes.queues().size() + (long) routes.exchanges().size() * stop.routingKeys().size());
        for (QueueRef queue : routes.queues()) {
          reached.putIfAbsent(queue, here);
        }
        for (Forward next : routes.exchanges()) {
          if (next.template() == null || seen.size() < MAX_STOPS) {
            Stop to = new Stop(next.exchange(), next.keys(stop.routingKeys(), view));
            if (visit(to, seen, pending)) {
              note(new Crossing(here, next.exchange().name(), false), crossings);
            }
          }
        }
      }
      ExchangeNode alternate = found.isEmpty() ? alternateOf(stop.exchange()) : null;
      if (alternate != null && visit(new Stop(alternate, stop.routingKeys()), seen, pending)) {
        note(new Crossing(here, alternate.name(), true), crossings);
      }
    }
    List<QueueRef> all = List.copyOf(reached.keySet());
    return crossings.isEmpty()
        ? all
        : new RoutedQueues(all, List.copyOf(reached.values()), List.copyOf(crossings));
  }

  private static void note(Crossing crossing, Set<Crossing> crossings) {
    if (crossings.size() < RoutedQueues.MAX_CROSSINGS) {
      crossings.add(crossing);
    }
  }

  /** Many keys of a message can match the same bindings. */
  private static List<Routes> distinct(List<Routes> found) {
    Set<Routes> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    return found.stream().filter(seen::add).toList();
  }

  /** Returns whether the message goes there. */
  private static boolean visit(Stop next, Set<Stop> seen, Deque<Stop> pending) {
    return !next.routingKeys().isEmpty() && seen.add(next) && pending.add(next);
  }

  /** Null if the alternate exchange does not exist: the message is unroutable. */
  private @Nullable ExchangeNode alternateOf(ExchangeNode node) {
    String alternate = node.alternate();
    return alternate == null ? null : exchanges.get(alternate);
  }

  private void match(
      ExchangeNode node, List<String> routingKeys, MessageView view, List<Routes> found) {
    for (String routingKey : node.index().isKeyed() ? routingKeys : routingKeys.subList(0, 1)) {
      view.onSteps(1 + routingKey.length() / Long.BYTES);
      match(node, routingKey, view, found);
    }
  }

  private void match(ExchangeNode node, String routingKey, MessageView view, List<Routes> found) {
    if (node.definition().name().equals(DEFAULT_EXCHANGE)) {
      QueueDestination queue = queues.get(routingKey);
      if (queue != null && queue.hasDefaultBinding()) {
        found.add(queue.routesByName());
      }
    } else {
      node.index().match(routingKey, view, found);
    }
  }
}
