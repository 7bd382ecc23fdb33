package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the policies and limits that RabbitMQ applies with those that this cluster would apply
 * after the import. A difference can drop messages that RabbitMQ has kept, so it is a harm.
 */
final class SettingsComparison {
  private static final int MAX_TEXTS = 50;
  private static final String DELIVERY_LIMIT = "delivery-limit";
  private static final String DEFAULT_LIMIT =
      "RabbitMQ 3 sets no limit on the deliveries of a message, but Quorate has the limit of 20"
          + " that RabbitMQ 4 has, and then dead-letters the message or puts it into the trash. In RabbitMQ, give the queue a policy with the"
          + " delivery-limit that you want, such as 1000000 for practically none";

  /** The policies of one virtual host after the import. */
  private final class Host {
    final List<PolicyDefinition> imported;
    final List<PolicyDefinition> all;
    final PolicyChoice choice;
    final Map<List<Object>, PolicyDefinition> byName = new HashMap<>();
    final Map<PolicyDefinition, PolicyChoice> choicesWithout = new HashMap<>();

    Host(List<PolicyDefinition> imported, List<PolicyDefinition> own) {
      this.imported = imported;
      this.all = Stream.concat(imported.stream(), own.stream()).toList();
      this.choice = chooser.apply(all);
      imported.forEach(policy -> byName.put(List.of(policy.name(), policy.operator()), policy));
    }

    @Nullable PolicyDefinition find(String name, boolean operator) {
      return byName.get(List.of(name, operator));
    }

    boolean isOwn(@Nullable PolicyDefinition policy) {
      return policy != null && find(policy.name(), policy.operator()) == null;
    }

    /** Returns the operator policy that a queue would have without its present one. */
    @Nullable PolicyDefinition runnerUp(QueueDefinition queue, PolicyDefinition winner) {
      return choicesWithout
          .computeIfAbsent(
              winner,
              left ->
                  chooser.apply(
                      imported.stream()
                          .filter(one -> one.operator() && !one.equals(left))
                          .toList()))
          .policy(queue, true);
    }
  }

  private final Function<List<PolicyDefinition>, PolicyChoice> chooser;
  private final AppliedPolicies applied;
  private final Map<String, List<String>> harms = new TreeMap<>();
  private final Map<String, List<String>> warnings = new TreeMap<>();

  /**
   * @param chooser chooses among policies as this cluster does
   */
  SettingsComparison(
      Function<List<PolicyDefinition>, PolicyChoice> chooser, AppliedPolicies applied) {
    this.chooser = chooser;
    this.applied = applied;
  }

  /**
   * @param own the policies that only this cluster has, and that stay
   * @param uses of RabbitMQ's queues
   */
  void compare(
      Export export,
      List<PolicyDefinition> own,
      boolean isVersion4,
      Map<QueueName, RabbitSide.Use> uses) {
    Map<String, List<PolicyDefinition>> importedByVhost = byVhost(export.policies());
    Map<String, List<PolicyDefinition>> ownByVhost = byVhost(own);
    export
        .all()
        .forEach(
            (vhost, topology) -> {
              Host host =
                  new Host(
                      importedByVhost.getOrDefault(vhost, List.of()),
                      ownByVhost.getOrDefault(vhost, List.of()));
              topology.exchanges().values().forEach(exchange -> compare(host, exchange));
              for (Topology.Queue queue : topology.queues().values()) {
                QueueName name = new QueueName(vhost, queue.name());
                if (queue.isShared() && !queue.isDown() && applied.ofQueues().containsKey(name)) {
                  QueueDefinition defined = define(vhost, queue);
                  compare(host, defined, name);
                  if (!isVersion4 && getsDefaultLimit(host, defined)) {
                    RabbitSide.Use use = uses.getOrDefault(name, RabbitSide.Use.NONE);
                    boolean isInUse = use.ready() > 0 || use.consumers() > 0;
                    note(isInUse ? harms : warnings, name.toString(), DEFAULT_LIMIT);
                  }
                }
              }
            });
  }

  private static Map<String, List<PolicyDefinition>> byVhost(List<PolicyDefinition> policies) {
    return policies.stream().collect(Collectors.groupingBy(PolicyDefinition::vhost));
  }

  private static QueueDefinition define(String vhost, Topology.Queue queue) {
    return new QueueDefinition(
        new QueueRef(0, 0),
        vhost,
        queue.name(),
        queue.durable(),
        false,
        queue.autoDelete(),
        null,
        queue.arguments());
  }

  private void compare(Host host, QueueDefinition queue, QueueName name) {
    PolicyDefinition there = host.find(applied.ofQueues().getOrDefault(name, ""), false);
    PolicyDefinition here = host.choice.policy(queue, false);
    if (differ(there, here, SettingsComparison::isOfQueues)) {
      note(harms, name.toString(), describe(host, "policy", there, here));
    }
    compareOperatorPolicies(host, queue, name);
  }

  private void compareOperatorPolicies(Host host, QueueDefinition queue, QueueName name) {
    PolicyDefinition here = host.choice.policy(queue, true);
    String named = applied.ofOperator().get(name);
    if (here != null && host.isOwn(here)) {
      // The production checklist sets such a policy before the migration.
      note(
          warnings,
          name.toString(),
          "Quorate's own operator policy '%s' applies to it, and no operator policy of RabbitMQ"
              .formatted(here.name()));
    } else if (named != null) {
      PolicyDefinition there = host.find(named, true);
      if (differ(there, here, SettingsComparison::isOfQueues)) {
        note(
            harms,
            name.toString(),
            describe(host, "operator policy", there, here)
                + ". RabbitMQ shows a change of an operator policy up to ten seconds late");
      }
    } else if (here != null) {
      PolicyDefinition rival = host.runnerUp(queue, here);
      if (rival != null
          && rival.priority() == here.priority()
          && differ(rival, here, SettingsComparison::isOfQueues)) {
        note(
            harms,
            name.toString(),
            ("without statistics, RabbitMQ does not show which of the operator policies '%s' and"
                    + " '%s' it applies. Give them different priorities in RabbitMQ")
                .formatted(here.name(), rival.name()));
      }
    }
  }

  private void compare(Host host, ExchangeDefinition exchange) {
    String named = applied.ofExchanges().get(new QueueName(exchange.vhost(), exchange.name()));
    if (named == null || exchange.name().isEmpty()) {
      return;
    }
    PolicyDefinition there = host.find(named, false);
    PolicyDefinition here = host.choice.policy(exchange);
    if (differ(there, here, PolicyDefinition::isOfExchanges)) {
      note(
          harms,
          Obstacles.name("exchange", exchange.vhost(), exchange.name()),
          describe(host, "policy", there, here));
    }
  }

  private static boolean getsDefaultLimit(Host host, QueueDefinition queue) {
    return queue.type().equals("quorum")
        && !queue.arguments().containsKey("x-" + DELIVERY_LIMIT)
        && Stream.of(host.choice.policy(queue, false), host.choice.policy(queue, true))
            .noneMatch(policy -> policy != null && policy.settings().containsKey(DELIVERY_LIMIT));
  }

  private static boolean isOfQueues(String key) {
    return !PolicyDefinition.WITHOUT_EFFECT.contains(key)
        && !key.equals(PolicyDefinition.ALTERNATE);
  }

  private static boolean differ(
      @Nullable PolicyDefinition one, @Nullable PolicyDefinition other, Predicate<String> counts) {
    return !effects(one, counts).equals(effects(other, counts));
  }

  private static Set<Map.Entry<String, Object>> effects(
      @Nullable PolicyDefinition policy, Predicate<String> counts) {
    return policy == null
        ? Set.of()
        : policy.settings().entrySet().stream()
            .filter(entry -> counts.test(entry.getKey()))
            .collect(Collectors.toSet());
  }

  private static String describe(
      Host host, String kind, @Nullable PolicyDefinition there, @Nullable PolicyDefinition here) {
    String remedy;
    if (host.isOwn(here)) {
      remedy = "Delete the second one in Quorate, or set it in RabbitMQ too";
    } else if (there != null && here != null && there.priority() == here.priority()) {
      remedy = "Both have the same priority: give the one that you want a higher one in RabbitMQ";
    } else {
      remedy =
          "This release of RabbitMQ passes over other policies than Quorate for a type of queue."
              + " In RabbitMQ, give such queues a policy of their own, with a higher priority and"
              + " only the keys of their type";
    }
    return "RabbitMQ applies %s to it, but Quorate would apply %s. %s"
        .formatted(label(kind, there), label(kind, here), remedy);
  }

  private static String label(String kind, @Nullable PolicyDefinition policy) {
    return policy == null ? "no " + kind : "the %s '%s'".formatted(kind, policy.name());
  }

  private static void note(Map<String, List<String>> texts, String name, String text) {
    String kept =
        texts.size() < MAX_TEXTS || texts.containsKey(text)
            ? text
            : "Quorate would apply other policies than RabbitMQ here too. Plan again when you have"
                + " followed the other advice";
    texts.computeIfAbsent(kept, first -> new ArrayList<>()).add(name);
  }

  void addTo(Obstacles obstacles) {
    harms.forEach((text, names) -> obstacles.refuse(names, text));
    warnings.forEach((text, names) -> obstacles.warn(names, text));
  }
}
