package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The part of the {@link Planner} that removes what a file lacks. For one plan. */
final class Pruning {

  private static final String RESERVED = "amq.";

  /** The lowest policy goes first, or it would apply for a moment in place of a higher one. */
  private static final Comparator<Definition> ORDER =
      Comparator.comparing(
              Definition::policy, Comparator.nullsFirst(PolicyDefinition.ORDER.reversed()))
          .thenComparing(one -> one.key().vhost())
          .thenComparing(one -> one.key().name());

  private final Predicate<Definition.Key> isChosen;
  private final Set<Definition.Key> inFile = new HashSet<>();
  private final List<Definition> lacking;

  /** The queues and exchanges of both sets, as the cluster has them if it does. */
  private final Map<Resource, Definition> resources = new HashMap<>();

  /** For each queue and exchange that the file names, a definition that does so. */
  private final Map<Resource, Definition> users = new HashMap<>();

  private final Set<Resource> removed = new HashSet<>();
  private final Set<Definition.Key> unbound = new HashSet<>();
  private final List<Step> steps = new ArrayList<>();

  /** The bindings that stay: how many each exchange has as a source, and which as a destination. */
  private final Map<Resource, Integer> outgoing = new HashMap<>();

  private final Map<Resource, List<Definition>> incoming = new HashMap<>();

  Pruning(List<Definition> present, List<Definition> wanted, Predicate<Definition.Key> isChosen) {
    this.isChosen = isChosen;
    for (Definition one : wanted) {
      inFile.add(one.key());
      one.fallbacks().values().forEach(exchange -> users.putIfAbsent(exchange, one));
      BindingDefinition binding = one.binding();
      if (binding != null) {
        users.putIfAbsent(Resource.sourceOf(binding), one);
        users.putIfAbsent(Resource.destinationOf(binding), one);
        noteStaying(one, binding);
      }
    }
    Stream.concat(wanted.stream(), present.stream())
        .filter(one -> one.declared() != null)
        .forEach(one -> resources.put(one.declared(), one));
    lacking = present.stream().filter(one -> !inFile.contains(one.key())).sorted(ORDER).toList();
  }

  List<Step> steps() {
    lacking.forEach(this::chooseResource);
    Set<Resource> sources = chooseBindings();
    renew(removeUnused(sources));
    for (Definition one : lacking) {
      BindingDefinition binding = one.binding();
      PolicyDefinition policy = one.policy();
      if (binding != null && hasRemovedEnd(binding)) {
        steps.add(Step.removal(one, null)); // the trash keeps it with that end
      } else if (binding != null && unbound.contains(one.key())) {
        steps.add(Step.removal(one, binding.toUnbind()));
      } else if (policy != null && !policy.operator() && isChosen.test(one.key())) {
        steps.add(
            Step.removal(
                one, new CatalogChange.DeletePolicy(policy.vhost(), policy.name(), false)));
      } else if (removed.contains(one.declared())) {
        steps.add(Step.removal(one, deletionOf(one)));
      }
    }
    return steps;
  }

  private static CatalogChange deletionOf(Definition one) {
    QueueDefinition queue = one.queue();
    return queue == null
        ? new CatalogChange.DeleteExchange(one.key().vhost(), one.key().name(), false)
        : new CatalogChange.DeleteQueue(queue.ref().id());
  }

  private void chooseResource(Definition one) {
    Resource resource = one.declared();
    if (resource == null
        || resource.name().isEmpty()
        || resource.name().startsWith(RESERVED)
        || isOfClientOrBroker(one)
        || !isChosen.test(one.key())) {
      return;
    }
    Definition user = users.get(resource);
    if (user == null) {
      removed.add(resource);
    } else {
      steps.add(Step.refusal(one, "the file lacks it, but the " + user.name() + " needs it"));
    }
  }

  /**
   * These come and go with their clients, so no file is expected to have them or their bindings.
   */
  private static boolean isOfClientOrBroker(Definition one) {
    QueueDefinition queue = one.queue();
    return queue == null
        ? InternalQueues.isOwnExchange(one.exchange())
        : queue.exclusive()
            || queue.autoDelete()
            || queue.name().startsWith(RESERVED)
            || queue.role() != QueueRole.ORDINARY;
  }

  /** Returns the exchanges that lose a binding. */
  private Set<Resource> chooseBindings() {
    Set<Resource> sources = new LinkedHashSet<>();
    for (Definition one : lacking) {
      BindingDefinition binding = one.binding();
      if (binding == null) {
        continue;
      }
      if (hasRemovedEnd(binding)
          || (isManaged(Resource.sourceOf(binding))
              && isManaged(Resource.destinationOf(binding))
              && isChosen.test(one.key()))) {
        unbound.add(one.key());
        sources.add(Resource.sourceOf(binding));
      } else {
        noteStaying(one, binding);
      }
    }
    return sources;
  }

  private boolean isManaged(Resource end) {
    Definition one = resources.get(end);
    return one != null && (inFile.contains(one.key()) || !isOfClientOrBroker(one));
  }

  private boolean hasRemovedEnd(BindingDefinition binding) {
    return removed.contains(Resource.sourceOf(binding))
        || removed.contains(Resource.destinationOf(binding));
  }

  private void noteStaying(Definition one, BindingDefinition binding) {
    outgoing.merge(Resource.sourceOf(binding), 1, Integer::sum);
    if (binding.toExchange()) {
      incoming.computeIfAbsent(Resource.destinationOf(binding), key -> new ArrayList<>()).add(one);
    }
  }

  /**
   * An auto-delete exchange would vanish with its last binding. The plan removes it, so that a diff
   * shows it and the trash keeps it.
   *
   * @return those of them that the file needs
   */
  private Deque<Resource> removeUnused(Set<Resource> sources) {
    Deque<Resource> needed = new ArrayDeque<>();
    Deque<Resource> unused = new ArrayDeque<>(sources.stream().filter(this::vanishes).toList());
    for (Resource next = unused.poll(); next != null; next = unused.poll()) {
      if (users.containsKey(next) || inFile.contains(definitionOf(next).key())) {
        needed.add(next);
      } else {
        removed.add(next);
        detach(next, unused);
      }
    }
    return needed;
  }

  private void renew(Deque<Resource> vanishing) {
    for (Resource next = vanishing.poll(); next != null; next = vanishing.poll()) {
      steps.add(Step.of(Step.Action.RENEW, definitionOf(next), null));
      detach(next, vanishing).forEach(one -> steps.add(Step.of(Step.Action.RENEW, one, null)));
    }
  }

  /** Returns the bindings to an exchange, and adds the sources that vanish without them. */
  private List<Definition> detach(Resource exchange, Deque<Resource> vanishing) {
    List<Definition> bindings = incoming.getOrDefault(exchange, List.of());
    for (Definition one : bindings) {
      Resource source = Resource.sourceOf(Objects.requireNonNull(one.binding()));
      outgoing.merge(source, -1, Integer::sum);
      if (vanishes(source)) {
        vanishing.add(source);
      }
    }
    return bindings;
  }

  private boolean vanishes(Resource source) {
    Definition one = resources.get(source);
    ExchangeDefinition exchange = one == null ? null : one.exchange();
    return exchange != null
        && exchange.autoDelete()
        && !removed.contains(source)
        && outgoing.getOrDefault(source, 0) == 0;
  }

  private Definition definitionOf(Resource resource) {
    return Objects.requireNonNull(resources.get(resource));
  }
}
