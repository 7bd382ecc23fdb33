package io.quorate.bridge.federation;

import io.quorate.bridge.federation.ExchangeLink.Route;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The queue that collects upstream for a federated exchange, and the bindings that lead to it. They
 * pass through an internal exchange, whose name ends with B. At each start that one is made anew,
 * while one that ends with A stands in: this removes stale bindings without a gap, and without any
 * stored state. Calls block.
 */
final class Buffer {

  static final Map<String, Object> OF_LINK = Map.of(Upstream.PURPOSE, "federation");

  private static final int MAX_REPAIRS = 1_000;

  private final ExchangeLink link;
  private final String queue;
  private final String standIn;
  private final String regular;
  private Map<Route, BindingDefinition> bound = new HashMap<>();

  /** Where the next repair continues among the bindings. */
  private int repaired;

  Buffer(ExchangeLink link) {
    this.link = link;
    this.queue = link.bufferName();
    this.standIn = queue + " A";
    this.regular = queue + " B";
  }

  /**
   * @param local the bindings of the federated exchange
   */
  synchronized void create(Declarer upstream, List<BindingDefinition> local) throws IOException {
    if (!upstream.hasExchange(link.upstreamName())) {
      upstream.declare(link.upstreamExchange());
    }
    // Its messages count for more than the arguments that the upstream has got meanwhile.
    if (!upstream.hasQueue(queue)) {
      upstream.declare(new NewQueue(queue, true, false, false, link.upstream().bufferArguments()));
    }
    if (upstream.hasExchange(regular)) {
      lead(upstream, standIn, local);
      upstream.deleteExchange(regular);
    }
    bound = lead(upstream, regular, local);
    upstream.deleteExchange(standIn);
  }

  /** The name of the exclusive queue that keeps two nodes from doing {@link #create} at once. */
  String lockName() {
    return queue + " L";
  }

  private Map<Route, BindingDefinition> lead(
      Declarer upstream, String through, List<BindingDefinition> local) throws IOException {
    if (!upstream.hasExchange(through) && !declareFilter(upstream, through)) {
      upstream.declare(new ExchangeDefinition("", through, "fanout", true, true, true, OF_LINK));
    }
    upstream.bind(List.of(new BindingDefinition("", through, true, queue, "", Map.of())));
    Map<Route, BindingDefinition> wanted = link.passOn(local, upstream.clusterName(), through);
    upstream.bind(wanted.values());
    return wanted;
  }

  /** RabbitMQ's federation plugin can drop upstream what the link would drop here. */
  private boolean declareFilter(Declarer upstream, String name) {
    if (!upstream.mayFilterHops()) {
      return false;
    }
    Map<String, Object> arguments = new HashMap<>(OF_LINK);
    arguments.put("x-max-hops", (long) link.upstream().maxHops());
    arguments.put("x-downstream-name", link.here().cluster());
    arguments.put("x-downstream-vhost", link.here().vhost());
    try {
      upstream.declare(
          new ExchangeDefinition("", name, "x-federation-upstream", true, true, true, arguments));
      return true;
    } catch (IOException withoutPlugin) {
      return false; // any other reason refuses the fanout too
    }
  }

  /** Passes on what has changed since the last call, or since {@link #create}. */
  synchronized void update(Declarer upstream, List<BindingDefinition> local) throws IOException {
    Map<Route, BindingDefinition> wanted = link.passOn(local, upstream.clusterName(), regular);
    Map<Route, BindingDefinition> added = new HashMap<>(wanted);
    added.keySet().removeAll(bound.keySet());
    if (!added.isEmpty()) {
      upstream.bind(added.values());
      bound.putAll(added);
    }
    for (Map.Entry<Route, BindingDefinition> one : Map.copyOf(bound).entrySet()) {
      if (!wanted.containsKey(one.getKey())) {
        upstream.unbind(one.getValue());
        bound.remove(one.getKey());
      }
    }
  }

  /**
   * AMQP cannot ask for a binding, so it binds again. That fails if an exchange is missing, and the
   * link then starts anew.
   */
  synchronized void repair(Declarer upstream) throws IOException {
    upstream.bind(List.of(new BindingDefinition("", regular, true, queue, "", Map.of())));
    upstream.bind(bound.values().stream().skip(repaired).limit(MAX_REPAIRS).toList());
    repaired = repaired + MAX_REPAIRS < bound.size() ? repaired + MAX_REPAIRS : 0;
  }

  synchronized void stopInflow(Declarer upstream) throws IOException {
    upstream.deleteExchange(standIn);
    upstream.deleteExchange(regular);
  }
}
