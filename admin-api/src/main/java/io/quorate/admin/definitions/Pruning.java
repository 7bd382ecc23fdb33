package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.MigrationParameter;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.pattern.NamePattern;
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
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The part of the {@link Planner} that removes what a file lacks. For one plan. */
final class Pruning {

  /** The lowest policy goes first, or it would apply for a moment in place of a higher one. */
  private static final Comparator<Definition> ORDER =
      Comparator.comparing(
              Definition::policy, Comparator.nullsFirst(PolicyDefinition.ORDER.reversed()))
          .thenComparing(one -> one.key().vhost())
          .thenComparing(one -> one.key().name());

  /** A download that has failed, or the file of another cluster, must not empty a virtual host. */
  private static final String UNDESCRIBED =
      "it cannot be pruned by a file that has nothing in it: expected a queue, an exchange, a binding or a policy";

  private static final String UNBOUND =
      "it is auto-delete and would go with its last binding, but the file has it; give it a binding in the file, or take it out of the file";

  /**
   * @param names is found in the name of a definition that is removed if the file lacks it
   * @param endsOf as {@link Bridges#localEnds}
   */
  record Scope(NamePattern names, Function<ParameterDefinition, List<Bridges.End>> endsOf) {}

  private final Scope scope;
  private final Set<Definition.Key> inFile = new HashSet<>();
  private final List<Definition> present;
  private final List<Definition> lacking;

  /** The virtual hosts in which the file has something of a kind that can be pruned. */
  private final Set<String> described = new HashSet<>();

  /** The queues and exchanges of both sets, as the cluster has them if it does. */
  private final Map<Resource, Definition> resources = new HashMap<>();

  /** For each queue and exchange that a definition which stays names, one such definition. */
  private final Map<Resource, Definition> users = new HashMap<>();

  private final Set<Resource> removed = new HashSet<>();
  private final Set<Definition.Key> unbound = new HashSet<>();
  private final List<Step> steps = new ArrayList<>();

  /** The bindings that stay: how many each exchange has as a source, and which as a destination. */
  private final Map<Resource, Integer> outgoing = new HashMap<>();

  private final Map<Resource, List<Definition>> incoming = new HashMap<>();

  Pruning(List<Definition> present, List<Definition> wanted, Scope scope) {
    this.scope = scope;
    this.present = present;
    for (Definition one : wanted) {
      inFile.add(one.key());
      if (isPrunable(one)) {
        described.add(one.key().vhost());
      }
      noteTargets(one);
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
    lacking.stream().filter(one -> !isUnwanted(one)).forEach(this::noteTargets);
    chooseResources();
    removeUnused(chooseBindings());
    for (Definition one : lacking) {
      BindingDefinition binding = one.binding();
      PolicyDefinition policy = one.policy();
      if (binding != null && hasRemovedEnd(binding)) {
        steps.add(Step.removal(one, null)); // the trash keeps it with that end
      } else if (binding != null && unbound.contains(one.key())) {
        steps.add(Step.removal(one, binding.toUnbind()));
      } else if (policy != null && isUnwanted(one)) {
        steps.add(
            Step.removal(
                one, new CatalogChange.DeletePolicy(policy.vhost(), policy.name(), false)));
      } else if (removed.contains(one.declared())) {
        steps.add(Step.removal(one, deletionOf(one)));
      }
    }
    return withinAllowedVhosts();
  }

  /** One refusal takes the place of all steps in a virtual host where nothing may be pruned. */
  private List<Step> withinAllowedVhosts() {
    ParameterDefinition migration = findMigration();
    Map<String, List<Step>> byVhost = new HashMap<>();
    for (Step step : steps) {
      byVhost.computeIfAbsent(step.definition().key().vhost(), key -> new ArrayList<>()).add(step);
    }
    List<Step> allowed = new ArrayList<>();
    for (Definition one : present) {
      String vhost = one.key().vhost();
      List<Step> own = one.kind() == Definition.Kind.VHOSTS ? byVhost.get(vhost) : null;
      if (own == null) {
        continue;
      }
      if (!described.contains(vhost)) {
        allowed.add(Step.refusal(one, UNDESCRIBED));
      } else if (MigrationParameter.isUnderWay(migration, vhost)) {
        // The migration needs each queue that RabbitMQ has, whether a file knows of it or not.
        allowed.add(Step.refusal(one, "it cannot be pruned while it is being migrated"));
      } else {
        allowed.addAll(own);
      }
    }
    return allowed;
  }

  private @Nullable ParameterDefinition findMigration() {
    for (Definition one : present) {
      if (one.change() instanceof CatalogChange.PutParameter put
          && put.parameter().vhost().isEmpty()
          && put.parameter().component().equals(MigrationParameter.NAME)) {
        return put.parameter();
      }
    }
    return null;
  }

  private static CatalogChange deletionOf(Definition one) {
    QueueDefinition queue = one.queue();
    return queue == null
        ? new CatalogChange.DeleteExchange(one.key().vhost(), one.key().name(), false)
        : new CatalogChange.DeleteQueue(queue.ref().id());
  }

  private static boolean isPrunable(Definition one) {
    PolicyDefinition policy = one.policy();
    return policy == null
        ? one.binding() != null || (one.declared() != null && Owner.of(one) == Owner.USER)
        : !policy.operator();
  }

  /** Whether the caller wants a definition removed that the file lacks. */
  private boolean isUnwanted(Definition one) {
    return isPrunable(one) && scope.names().isFoundIn(one.key().name());
  }

  private void noteTargets(Definition one) {
    one.targets().forEach(target -> users.putIfAbsent(target, one));
    if (one.change() instanceof CatalogChange.PutParameter put) {
      for (Bridges.End end : scope.endsOf().apply(put.parameter())) {
        users.putIfAbsent(new Resource(end.vhost(), end.isQueue(), end.name()), one);
      }
    }
  }

  private void chooseResources() {
    Map<Resource, Definition> feeding = findFeedingBindings();
    for (Definition one : lacking) {
      Resource resource = one.declared();
      if (resource != null && isUnwanted(one)) {
        Definition user = users.getOrDefault(resource, feeding.get(resource));
        if (user == null) {
          removed.add(resource);
        } else {
          refuse(one, "the file lacks it", user);
        }
      }
    }
  }

  /**
   * For each exchange, a binding to a destination of which neither the file nor the pattern speaks.
   * Its readers would get no more messages, and no error either.
   */
  private Map<Resource, Definition> findFeedingBindings() {
    Map<Resource, Definition> feeding = new HashMap<>();
    for (Definition one : lacking) {
      BindingDefinition binding = one.binding();
      if (binding != null) {
        Resource destination = Resource.destinationOf(binding);
        if (!isInFile(destination) && !(isManaged(destination) && isUnwanted(one))) {
          feeding.putIfAbsent(Resource.sourceOf(binding), one);
        }
      }
    }
    return feeding;
  }

  private void refuse(Definition one, String cause, Definition user) {
    steps.add(Step.refusal(one, "%s, but the %s needs it".formatted(cause, user.name())));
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
              && isUnwanted(one))) {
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
    return one != null && Owner.of(one).hasAppliedBindings();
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
   */
  private void removeUnused(Set<Resource> sources) {
    Deque<Resource> unused = new ArrayDeque<>(sources.stream().filter(this::vanishes).toList());
    for (Resource next = unused.poll(); next != null; next = unused.poll()) {
      Definition user = users.get(next);
      if (isInFile(next)) {
        steps.add(Step.refusal(definitionOf(next), UNBOUND));
      } else if (user == null) {
        removed.add(next);
        detach(next, unused);
      } else if (!isUnwanted(definitionOf(next))) { // otherwise it is refused already
        refuse(definitionOf(next), "it would go with its last binding", user);
      }
    }
  }

  /** Adds the sources that vanish without their bindings to an exchange. */
  private void detach(Resource exchange, Deque<Resource> vanishing) {
    for (Definition one : incoming.getOrDefault(exchange, List.of())) {
      Resource source = Resource.sourceOf(Objects.requireNonNull(one.binding()));
      outgoing.merge(source, -1, Integer::sum);
      if (vanishes(source)) {
        vanishing.add(source);
      }
    }
  }

  private boolean vanishes(Resource source) {
    Definition one = resources.get(source);
    ExchangeDefinition exchange = one == null ? null : one.exchange();
    return exchange != null
        && exchange.autoDelete()
        && !removed.contains(source)
        && outgoing.getOrDefault(source, 0) == 0;
  }

  private boolean isInFile(Resource resource) {
    Definition one = resources.get(resource);
    return one != null && inFile.contains(one.key());
  }

  private Definition definitionOf(Resource resource) {
    return Objects.requireNonNull(resources.get(resource));
  }
}
