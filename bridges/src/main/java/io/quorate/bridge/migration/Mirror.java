package io.quorate.bridge.migration;

import io.quorate.bridge.migration.Topology.Queue;
import io.quorate.raftqueue.api.BindingDefinition;
import io.quorate.raftqueue.api.ExchangeDefinition;
import io.quorate.raftqueue.api.RefusedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps the definitions of a virtual host equal in both brokers. What is new in one is declared in
 * the other, and a binding that a client has removed is removed in both. A temporary queue gets a
 * twin with its bindings. Only twins are ever deleted: an operator who tidies up RabbitMQ must not
 * delete anything in Quorate. For one thread.
 */
final class Mirror {

  /** After so many rounds a refused change is tried again. */
  private static final int RETRY_ROUNDS = 30;

  /**
   * A broker in one round. The topology follows the changes of the round.
   *
   * @param takesAll whether the migration ends with all messages in this broker
   */
  record View(Side side, Topology topology, boolean takesAll) {}

  private interface Change {
    void make() throws IOException;
  }

  private final String vhost;

  // What both brokers have had: if one of them lacks it now, it is not new in the other.
  private final Set<String> knownQueues = new HashSet<>();
  private final Set<String> knownExchanges = new HashSet<>();
  private final Set<BindingDefinition> knownBindings = new HashSet<>();

  /** Lists are not read at one moment, so a removal counts only when it is seen a second time. */
  private Set<Object> missedBefore = new HashSet<>();

  private Set<Object> missed = new HashSet<>();
  private final Map<List<Object>, String> refusals = new HashMap<>();
  private final List<String> deletions = new ArrayList<>();
  private int rounds;

  Mirror(String vhost) {
    this.vhost = vhost;
  }

  void update(View one, View other) throws IOException {
    if (++rounds % RETRY_ROUNDS == 0) {
      refusals.clear();
    }
    missedBefore = missed;
    missed = new HashSet<>();
    deletions.clear();
    carryRemovals(one, other);
    carryRemovals(other, one);
    carry(one, other);
    carry(other, one);
    remember(one.topology(), other.topology());
  }

  /** A broker that was away may come back without its transient parts: nobody has removed them. */
  void forgetBindings() {
    knownBindings.clear();
  }

  List<String> problems() {
    List<String> all = new ArrayList<>(refusals.values());
    all.addAll(deletions);
    return all;
  }

  private void carryRemovals(View from, View to) throws IOException {
    for (BindingDefinition binding : knownBindings) {
      if (!from.topology().bindings().contains(binding)
          && to.topology().bindings().contains(binding)
          && from.topology().exchanges().containsKey(binding.source())
          && from.topology().sharesDestination(binding)
          && isMissedAgain(binding)
          && attempt(to, "remove", binding, () -> to.side().unbind(binding))) {
        to.topology().bindings().remove(binding);
      }
    }
  }

  private boolean isMissedAgain(Object definition) {
    missed.add(definition);
    return missedBefore.contains(definition);
  }

  private void carry(View from, View to) throws IOException {
    for (ExchangeDefinition exchange : from.topology().exchanges().values()) {
      if (!knownExchanges.contains(exchange.name())) {
        ensureExchange(from, to, exchange.name());
      }
    }
    for (Queue queue : from.topology().queues().values()) {
      if (!to.topology().queues().containsKey(queue.name()) && isWanted(queue, from, to)) {
        declare(to, queue);
      }
    }
    Set<BindingDefinition> ofTwins = new HashSet<>();
    for (BindingDefinition binding : from.topology().bindings()) {
      Queue queue = from.topology().queueOf(binding);
      if (queue != null && queue.isTemporary()) {
        if (!to.topology().queues().containsKey(queue.name())) {
          ofTwins.add(bindTwin(from, to, queue.twin(), binding));
        }
      } else if (from.topology().sharesDestination(binding)
          && to.topology().sharesDestination(binding)
          && !missed.contains(binding)) {
        bind(from, to, binding);
      }
    }
    pruneTwins(to, ofTwins);
  }

  private boolean isWanted(Queue queue, View from, View to) throws IOException {
    if (!queue.isShared()) {
      return to.takesAll()
          && queue.autoDelete()
          && queue.canBeCopied()
          && from.side().counts(vhost, queue.name()).ready() > 0;
    }
    if (!knownQueues.contains(queue.name())) {
      return true;
    }
    // It was deleted, has expired or was lost with a node. Its own bridge ends within a round.
    if (!isMissedAgain(queue.name())) {
      return false;
    }
    Side.Counts counts = from.side().counts(vhost, queue.name());
    if (counts.consumers() > 0 || (to.takesAll() && counts.ready() > 0)) {
      return true;
    }
    deletions.add(
        "queue '%s' in vhost '%s' is gone in %s, and stays in %s until you delete it there"
            .formatted(queue.name(), vhost, to.side().name(), from.side().name()));
    return false;
  }

  private BindingDefinition bindTwin(View from, View to, Queue twin, BindingDefinition original)
      throws IOException {
    BindingDefinition binding =
        new BindingDefinition(
            vhost,
            original.source(),
            true,
            twin.name(),
            original.routingKey(),
            original.arguments());
    if (to.topology().queues().containsKey(twin.name()) || declare(to, twin)) {
      bind(from, to, binding);
    }
    return binding;
  }

  /** Removes the twins, and the bindings of twins, that are not among these. */
  void pruneTwins(View view, Set<BindingDefinition> wanted) throws IOException {
    Topology topology = view.topology();
    Set<String> names = new HashSet<>();
    wanted.forEach(binding -> names.add(binding.destination()));
    for (Queue queue : List.copyOf(topology.queues().values())) {
      if (queue.original() != null
          && !names.contains(queue.name())
          && attempt(view, "delete", queue, () -> view.side().deleteQueue(vhost, queue.name()))) {
        topology.queues().remove(queue.name());
      }
    }
    for (BindingDefinition binding : topology.bindings()) {
      if (binding.toQueue() && names.contains(binding.destination()) && !wanted.contains(binding)) {
        attempt(view, "remove", binding, () -> view.side().unbind(binding));
      }
    }
  }

  private boolean declare(View to, Queue queue) throws IOException {
    boolean isDone = attempt(to, "declare", queue, () -> to.side().declare(vhost, queue));
    if (isDone) {
      to.topology().queues().put(queue.name(), queue);
    }
    return isDone;
  }

  private void bind(View from, View to, BindingDefinition binding) throws IOException {
    if (!to.topology().bindings().contains(binding)
        && ensureExchange(from, to, binding.source())
        && attempt(to, "add", binding, () -> to.side().bind(binding))) {
      to.topology().bindings().add(binding);
    }
  }

  private boolean ensureExchange(View from, View to, String name) throws IOException {
    ExchangeDefinition exchange = from.topology().exchanges().get(name);
    if (exchange != null
        && !name.startsWith("amq.")
        && !to.topology().exchanges().containsKey(name)
        && attempt(to, "declare", exchange, () -> to.side().declare(exchange))) {
      to.topology().exchanges().put(name, exchange);
    }
    return to.topology().exchanges().containsKey(name);
  }

  private boolean attempt(View view, String verb, Object definition, Change change)
      throws IOException {
    List<Object> key = List.of(view.side().name(), verb, definition);
    if (refusals.containsKey(key)) {
      return false;
    }
    try {
      change.make();
      return true;
    } catch (RefusedException e) {
      if (e.reason() != RefusedException.Reason.NOT_FOUND) { // an end was deleted meanwhile
        refusals.put(
            key,
            "%s refuses to %s %s in vhost '%s': %s"
                .formatted(view.side().name(), verb, describe(definition), vhost, e.getMessage()));
      }
      return false;
    }
  }

  private static String describe(Object definition) {
    if (definition instanceof BindingDefinition binding) {
      return "the binding of '%s' to '%s'".formatted(binding.destination(), binding.source());
    }
    return definition instanceof Queue queue
        ? "queue '" + queue.name() + "'"
        : "exchange '" + ((ExchangeDefinition) definition).name() + "'";
  }

  private void remember(Topology one, Topology other) {
    remember(knownQueues, one.queues().keySet(), other.queues().keySet());
    remember(knownExchanges, one.exchanges().keySet(), other.exchanges().keySet());
    knownBindings.retainAll(missed);
    for (BindingDefinition binding : one.bindings()) {
      if (other.bindings().contains(binding)
          && one.sharesDestination(binding)
          && other.sharesDestination(binding)) {
        knownBindings.add(binding);
      }
    }
  }

  private static void remember(Set<String> known, Set<String> one, Set<String> other) {
    known.removeIf(name -> !one.contains(name) && !other.contains(name));
    one.stream().filter(other::contains).forEach(known::add);
  }
}
