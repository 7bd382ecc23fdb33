package io.quorate.bridge.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.message.DeleteCondition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What an earlier start has brought into this cluster, and RabbitMQ no longer has. An import only
 * adds, so a start removes these itself. It never removes a message, what was made only in this
 * cluster, or what a finished migration has brought.
 */
final class Leftovers {

  private final QuorateSide quorate;
  private final Catalog catalog;
  private final Export export;
  private final Ledger imported;
  private final Ledger mirrored;
  private final boolean isRunning;

  private final Set<Long> inRabbit = new HashSet<>();
  private final List<Side.Change> steps = new ArrayList<>();
  private final List<String> removed = new ArrayList<>();
  private final List<String> inUse = new ArrayList<>();

  /** What only this cluster has, and no ledger knows. */
  private final List<String> unknown = new ArrayList<>();

  private final List<PolicyDefinition> ownPolicies = new ArrayList<>();

  private Leftovers(QuorateSide quorate, Export export, boolean isRunning) throws IOException {
    this.quorate = quorate;
    this.catalog = quorate.broker().catalog();
    this.export = export;
    this.isRunning = isRunning;
    this.imported = Ledger.load(quorate.broker(), Ledger.IMPORTED);
    this.mirrored = Ledger.load(quorate.broker(), Ledger.MIRRORED);
  }

  /** Before the import. Changes only the export. */
  static Leftovers find(QuorateSide quorate, Rabbit rabbit, Export export, Obstacles obstacles)
      throws IOException {
    Migration earlier = Migration.in(quorate.broker().catalog());
    Phase phase = earlier == null ? Phase.FINISHED : earlier.phase();
    Leftovers found = new Leftovers(quorate, export, !phase.isOver());
    boolean lacksLedger = phase == Phase.ABORTED && found.imported.isEmpty();
    if (phase == Phase.FINISHED) {
      found.imported.sweep();
      found.mirrored.sweep();
    }
    found.readExport();
    found.findUsers();
    found.findPolicies();
    found.findParameters();
    for (Map.Entry<String, Topology> vhost :
        quorate.read(earlier == null ? List.of() : earlier.vhosts()).entrySet()) {
      found.findInVhost(vhost.getKey(), vhost.getValue());
    }
    if (earlier == null || earlier.rabbit().sharesAddress(rabbit)) {
      obstacles.announce(
          found.removed,
          "deleted or changed in RabbitMQ since the last start, so the start removes or replaces Quorate's copy");
    } else {
      obstacles.refuse(
          found.removed,
          "an aborted migration from another address has brought it, and the start would"
              + " remove it. If you need it, export the definitions first");
    }
    obstacles.refuse(
        found.inUse,
        "deleted or changed in RabbitMQ since the last start, but Quorate's copy has"
            + " messages or consumers, or bindings of its own, and would stay as it is."
            + " Delete it in Quorate");
    obstacles.refuse(
        lacksLedger ? found.unknown : List.of(),
        "perhaps left by an earlier migration, and deleted in"
            + " RabbitMQ since. It would be in force again. Delete it in Quorate, unless you need it");
    return found;
  }

  /** Returns the policies that were made only in this cluster. They stay. */
  List<PolicyDefinition> ownPolicies() {
    return ownPolicies;
  }

  /** After the import, so that no policy gives way to one that RabbitMQ has replaced too. */
  void remove() throws IOException {
    for (Side.Change step : steps) {
      step.make();
    }
    imported.sweep();
    imported.save();
    if (!isRunning) {
      // What only RabbitMQ has now is new to the next migration.
      quorate
          .read(catalog.vhosts().stream().map(VhostDefinition::name).toList())
          .forEach(
              (vhost, topology) -> new Mirror(vhost, mirrored).remember(topology, new Topology()));
      mirrored.sweep();
      mirrored.save();
    }
  }

  private void readExport() {
    imported.keep(Ledger.key("start"));
    read("vhosts", item -> catalog.vhost(item.path("name").asText()) == null, "name");
    read("users", item -> catalog.user(item.path("name").asText()) == null, "name");
    read("permissions", item -> true, "user", "vhost");
    read("topic_permissions", item -> true, "user", "vhost", "exchange");
    read("policies", item -> true, "vhost", "name");
    read("parameters", item -> true, "vhost", "component", "name");
  }

  private void read(String section, Predicate<JsonNode> isBrought, String... fields) {
    for (JsonNode item : export.section(section)) {
      long key =
          Ledger.key(
              Stream.concat(
                      Stream.of(section), Stream.of(fields).map(field -> item.path(field).asText()))
                  .toArray());
      inRabbit.add(key);
      if (imported.has(key) || isBrought.test(item)) {
        imported.keep(key);
      }
    }
  }

  private boolean isLeft(long key) {
    return imported.has(key) && !inRabbit.contains(key);
  }

  private void plan(String name, Side.Change step) {
    removed.add(name);
    steps.add(step);
  }

  private void planIf(boolean isKnown, String name, CatalogChange change) {
    if (isKnown) {
      plan(name, () -> quorate.change(change));
    } else {
      unknown.add(name);
    }
  }

  private void findUsers() {
    for (UserDefinition user : catalog.users()) {
      String name = user.name();
      long key = Ledger.key("users", name);
      if (!inRabbit.contains(key)) {
        planIf(imported.has(key), "user '" + name + "'", new CatalogChange.DeleteUser(name));
      }
      if (!isLeft(key) && !withoutLeftRights(user).equals(user)) {
        plan("permissions of user '" + name + "'", () -> removeRights(name));
      }
    }
  }

  private void removeRights(String name) throws IOException {
    UserDefinition user = catalog.user(name);
    if (user != null) {
      quorate.change(new CatalogChange.PutUser(withoutLeftRights(user)));
    }
  }

  private UserDefinition withoutLeftRights(UserDefinition user) {
    UserDefinition rest = user;
    for (String vhost : user.vhosts()) {
      if (isLeft(Ledger.key("permissions", user.name(), vhost))) {
        rest = rest.withPermissions(vhost, null);
      }
      var topics = new HashMap<>(user.topics(vhost));
      if (topics
          .keySet()
          .removeIf(
              exchange -> isLeft(Ledger.key("topic_permissions", user.name(), vhost, exchange)))) {
        rest = rest.withTopics(vhost, topics);
      }
    }
    return rest;
  }

  /** The lowest first, or it would be in force for a moment. */
  private void findPolicies() {
    for (PolicyDefinition policy :
        catalog.policies().stream().sorted(PolicyDefinition.ORDER.reversed()).toList()) {
      String vhost = policy.vhost();
      long key = keyOf(policy);
      if (!inRabbit.contains(key)) {
        planIf(
            imported.has(key),
            Obstacles.name("policy", vhost, policy.name()),
            new CatalogChange.DeletePolicy(vhost, policy.name(), policy.operator()));
        if (!imported.has(key)) {
          ownPolicies.add(policy);
        }
      }
    }
  }

  /** During a migration, deleting a shovel in RabbitMQ hands it over. */
  private void findParameters() {
    for (ParameterDefinition one : catalog.parameters()) {
      long key = keyOf(one);
      if (isLeft(key) && isRunning) {
        imported.keep(key);
      } else if (isLeft(key)) {
        plan(
            one.toString(),
            () ->
                quorate.change(
                    new CatalogChange.DeleteParameter(
                        one.vhost(), one.component(), one.name(), ParameterDefinition.ANY)));
      }
    }
  }

  private void findInVhost(String vhost, Topology here) throws IOException {
    int staying = inUse.size() + unknown.size();
    if (!isRunning) {
      Topology there = export.all().getOrDefault(vhost, new Topology());
      findRoutes(vhost, here, there);
      findQueues(vhost, here, there);
    }
    long key = Ledger.key("vhosts", vhost);
    if (!isLeft(key)) {
      return;
    }
    if (isRunning || inUse.size() + unknown.size() > staying || hasOtherContent(vhost, here)) {
      imported.keep(key);
    } else {
      plan("vhost '" + vhost + "'", () -> removeVhost(vhost, here));
    }
  }

  /** Clients may have used it since the survey, and a deleted queue may have left a remnant. */
  private void removeVhost(String vhost, Topology surveyed) throws IOException {
    if (hasOtherContent(vhost, surveyed)) {
      imported.keep(Ledger.key("vhosts", vhost));
    } else {
      quorate.change(new CatalogChange.DeleteVhost(vhost));
    }
  }

  /** A topology lacks the queues that hold dead letters, retained messages and those in transit. */
  private boolean hasOtherContent(String vhost, Topology surveyed) {
    for (QueueDefinition queue : catalog.queues()) {
      Topology.Queue seen = surveyed.queues().get(queue.name());
      if (queue.vhost().equals(vhost)
          && (seen == null || seen.isTemporary() || !queue.has(QueueRole.Rule.IS_MIGRATED))) {
        return true;
      }
    }
    return catalog.policies().stream()
            .anyMatch(one -> one.vhost().equals(vhost) && !imported.has(keyOf(one)))
        || catalog.parameters().stream()
            .anyMatch(one -> one.vhost().equals(vhost) && !imported.has(keyOf(one)));
  }

  private static long keyOf(PolicyDefinition policy) {
    return policy.operator()
        ? Ledger.key("parameters", policy.vhost(), Export.OPERATOR_POLICY, policy.name())
        : Ledger.key("policies", policy.vhost(), policy.name());
  }

  private static long keyOf(ParameterDefinition one) {
    return Ledger.key("parameters", one.vhost(), one.component(), one.name());
  }

  private void findRoutes(String vhost, Topology here, Topology there) {
    Set<String> withOwnBindings = new HashSet<>();
    for (BindingDefinition binding : here.bindings()) {
      if (here.sharesDestination(binding) && !there.bindings().contains(binding)) {
        planIf(
            mirrored.has(Ledger.of(binding)),
            "%s in vhost '%s'".formatted(Mirror.describe(binding), vhost),
            binding.toUnbind());
        if (!mirrored.has(Ledger.of(binding))) {
          withOwnBindings.add(binding.source());
        }
      }
    }
    here.exchanges()
        .forEach(
            (name, exchange) -> {
              if (!name.isEmpty()
                  && !name.startsWith("amq.")
                  && !exchange.equals(there.exchanges().get(name))) {
                boolean isKnown = mirrored.has(Ledger.ofExchange(vhost, name));
                String label = Obstacles.name("exchange", vhost, name);
                if (isKnown && withOwnBindings.contains(name)) {
                  inUse.add(label);
                } else {
                  planIf(isKnown, label, new CatalogChange.DeleteExchange(vhost, name, false));
                  if (isKnown) {
                    export.leaveToMirror("exchanges", vhost, name);
                  }
                }
              }
            });
  }

  private void findQueues(String vhost, Topology here, Topology there) throws IOException {
    for (Topology.Queue queue : here.queues().values()) {
      Topology.Queue original = there.queues().get(queue.name());
      if (!queue.isShared() || (original != null && original.isLike(queue))) {
        continue;
      }
      String name = Obstacles.name("queue", vhost, queue.name());
      if (!mirrored.has(Ledger.ofQueue(vhost, queue.name()))) {
        unknown.add(name);
      } else if (quorate.isEmptyAndUnused(vhost, queue.name())) {
        plan(name, () -> quorate.delete(vhost, queue.name(), DeleteCondition.of(true, true)));
        export.leaveToMirror("queues", vhost, queue.name());
      } else {
        inUse.add(name);
      }
    }
  }
}
