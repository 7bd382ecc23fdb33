package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * The parts of a file that an import does not take, and whether the rest means the same without
 * them. For one file.
 */
final class Omissions {

  private final Catalog catalog;
  private final ImportReport report;
  private final Set<Resource> resources;
  private final Set<Resource> declared = new HashSet<>();
  private final Set<Resource> reportedAsLacking = new HashSet<>();
  private final boolean isApply;
  private final boolean isUnedited;
  private final List<Definition> policies = new ArrayList<>();

  /**
   * @param reader has read the file
   * @param definitions that the reader has returned
   */
  Omissions(
      Catalog catalog,
      ImportReport report,
      DefinitionsReader reader,
      List<Definition> definitions) {
    definitions.stream().map(Definition::declared).filter(Objects::nonNull).forEach(declared::add);
    this.catalog = catalog;
    this.report = report;
    this.resources = new HashSet<>(reader.leftOut());
    this.isApply = reader.isApply();
    this.isUnedited = reader.isUnedited();
  }

  /**
   * Notes a definition that the catalog refuses.
   *
   * @param exists whether the catalog has an earlier definition of that name
   */
  void add(Definition definition, boolean exists) {
    Resource refused = definition.declared();
    if (refused != null) {
      resources.add(refused);
    } else if (definition.policy() != null) {
      policies.add(definition);
    } else if (exists && definition.kind() == Definition.Kind.VHOSTS) {
      report.addNeeded(
          definition.name()
              + " cannot be left out: its queues would lack its limits and its default type");
    }
  }

  /**
   * Whether a binding lacks an end because that is left out, or belongs to a client or a broker.
   * Otherwise the file has a mistake. An unedited export has none: {@code rabbitmqctl} writes the
   * bindings of exclusive queues without those queues.
   */
  boolean explains(Definition definition) {
    BindingDefinition binding = definition.binding();
    return binding != null
        && (isUnedited
            || isLeftOut(Resource.sourceOf(binding))
            || isLeftOut(Resource.destinationOf(binding)));
  }

  /**
   * Whether a binding needs an exchange that neither the file nor the cluster has. No client would
   * bring it back: some releases of RabbitMQ leave internal exchanges out of their exports.
   */
  boolean lacksExchange(Definition definition) {
    BindingDefinition binding = definition.binding();
    return binding != null
        && (isUnknown(Resource.sourceOf(binding))
            || (!binding.toQueue() && isUnknown(Resource.destinationOf(binding))));
  }

  private boolean isUnknown(Resource exchange) {
    return !declared.contains(exchange)
        && !resources.contains(exchange)
        && !isReserved(exchange)
        && catalog.exchange(exchange.vhost(), exchange.name()) == null;
  }

  private boolean isLeftOut(Resource end) {
    boolean exists =
        end.isQueue()
            ? catalog.queue(end.vhost(), end.name()) != null
            : catalog.exchange(end.vhost(), end.name()) != null;
    return !exists
        && (resources.contains(end)
            || (isReserved(end) && (end.isQueue() || end.name().startsWith("amq.rabbitmq."))));
  }

  private static boolean isReserved(Resource resource) {
    return !Owner.ofName(resource).isExported();
  }

  /** Reports each omitted part that the imported definitions need. */
  void checkAgainst(List<Definition> imported) {
    Map<Rivals, NavigableSet<PolicyDefinition>> others = new HashMap<>();
    catalog.policies().forEach(policy -> rivalsOf(policy, others).add(policy));
    for (Definition definition : imported) {
      PolicyDefinition policy = definition.policy();
      if (policy != null) {
        rivalsOf(policy, others).add(policy);
      }
      definition.fallbacks().forEach((key, exchange) -> checkFallback(definition, key, exchange));
    }
    for (Definition definition : policies) {
      PolicyDefinition policy = Objects.requireNonNull(definition.policy());
      PolicyDefinition lower = rivalsOf(policy, others).higher(policy);
      if (lower != null) {
        report.addNeeded(
            "%s cannot be left out: policy '%s' could apply in its place"
                .formatted(definition.name(), lower.name()));
      }
    }
  }

  /** The policies, or the operator policies, of a virtual host. */
  private record Rivals(String vhost, boolean operator) {}

  private static NavigableSet<PolicyDefinition> rivalsOf(
      PolicyDefinition policy, Map<Rivals, NavigableSet<PolicyDefinition>> all) {
    return all.computeIfAbsent(
        new Rivals(policy.vhost(), policy.operator()),
        rivals -> new TreeSet<>(PolicyDefinition.ORDER));
  }

  private void checkFallback(Definition definition, String key, Resource exchange) {
    if (resources.contains(exchange)
        && catalog.exchange(exchange.vhost(), exchange.name()) == null) {
      report.addNeeded(
          "exchange '%s' cannot be left out: it is the %s of %s"
              .formatted(exchange.name(), key, definition.name()));
    } else if ((isUnedited || isApply) && isUnknown(exchange) && reportedAsLacking.add(exchange)) {
      report.addWarning(
          "the file lacks exchange '%s', which is the %s of %s; %s"
              .formatted(
                  exchange.name(),
                  key,
                  definition.name(),
                  isApply
                      ? "the cluster lacks it too"
                      : "some releases of RabbitMQ leave internal exchanges out of their exports"));
    }
  }
}
