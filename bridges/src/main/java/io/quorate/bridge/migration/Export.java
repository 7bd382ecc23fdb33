package io.quorate.bridge.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.RabbitMqPolicies;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * RabbitMQ's definitions.
 *
 * @param file as RabbitMQ exports them
 * @param all by virtual host, also with what an export leaves out
 */
record Export(JsonNode file, Map<String, Topology> all) {

  private static final Set<String> HELD = Set.of(Bridges.SHOVEL, "federation-upstream");

  static final String OPERATOR_POLICY = "operator_policy";

  private static final String VHOST_LIMITS = "vhost-limits";
  private static final String DEFAULT_TYPE = "default_queue_type";

  Topology.@Nullable Queue queue(QueueName name) {
    return all.getOrDefault(name.vhost(), new Topology()).queues().get(name.name());
  }

  List<JsonNode> section(String name) {
    return file.path(name).valueStream().toList();
  }

  List<JsonNode> parameters(String component) {
    return section("parameters").stream()
        .filter(item -> item.path("component").asText().equals(component))
        .toList();
  }

  /** Returns the policies and the operator policies of the file. Call it after {@link #adapt}. */
  List<PolicyDefinition> policies() {
    return Stream.concat(
            section("policies").stream().map(item -> policy(item, item, false)),
            parameters(OPERATOR_POLICY).stream()
                .map(item -> policy(item, item.path("value"), true)))
        .toList();
  }

  private static PolicyDefinition policy(JsonNode item, JsonNode value, boolean operator) {
    return new PolicyDefinition(
        item.path("vhost").asText(),
        item.path("name").asText(),
        operator,
        value.path("pattern").asText(),
        target(value),
        value.path("priority").asInt(),
        RabbitSide.table(value.path("definition")));
  }

  /**
   * Adds the types that an export can lack: the default of each virtual host, and the type of each
   * queue that differs from that default.
   *
   * @param listed the virtual hosts as the management API lists them
   * @param ofNode the default for virtual hosts without one of their own
   */
  void addTypes(JsonNode listed, String ofNode) {
    Map<String, String> defaults = new HashMap<>();
    for (JsonNode vhost : listed) {
      String own = vhost.path(DEFAULT_TYPE).asText("undefined");
      defaults.put(vhost.path("name").asText(), own.equals("undefined") ? ofNode : own);
    }
    for (JsonNode vhost : file.path("vhosts")) {
      String type = defaults.getOrDefault(vhost.path("name").asText(), "classic");
      if (!type.equals("classic")) {
        ((ObjectNode) vhost).put(DEFAULT_TYPE, type);
      }
    }
    for (JsonNode item : file.path("queues")) {
      Topology.Queue queue = queue(QueueName.of(item));
      if (queue != null && item.path("arguments") instanceof ObjectNode arguments) {
        String type = String.valueOf(queue.arguments().getOrDefault("x-queue-type", "classic"));
        if (!type.equals(defaults.getOrDefault(item.path("vhost").asText(), "classic"))) {
          arguments.put("x-queue-type", type);
        }
      }
    }
  }

  /**
   * Gives each virtual host the rule for retries of RabbitMQ 4.3.
   *
   * @return the names of these virtual hosts, for a text
   */
  List<String> countOnlyFailures() {
    List<String> names = new ArrayList<>();
    for (JsonNode vhost : file.path("vhosts")) {
      ((ObjectNode) vhost).put("retry_counts", RetryCounts.FAILURES.label());
      names.add("vhost '" + vhost.path("name").asText() + "'");
    }
    return names;
  }

  /** Keeps a limit that RabbitMQ cannot have, such as one that an earlier start has set. */
  void keepLimit(@Nullable VhostDefinition here, String limit) {
    Long value = here == null ? null : here.limits().get(limit);
    if (here != null && value != null) {
      addLimit(here.name(), here, limit, value);
    }
  }

  /**
   * An import replaces all limits of a virtual host, so they stay only if they are in the file.
   *
   * @param here the virtual host in this cluster, if it exists
   */
  void addLimit(String vhost, @Nullable VhostDefinition here, String limit, long value) {
    for (JsonNode item : parameters(VHOST_LIMITS)) {
      if (item.path("vhost").asText().equals(vhost)) {
        ((ObjectNode) item).set("value", table(item.path("value")).put(limit, value));
        return;
      }
    }
    ObjectNode limits =
        file.withArrayProperty("parameters")
            .addObject()
            .put("vhost", vhost)
            .put("component", VHOST_LIMITS)
            .put("name", "limits")
            .putObject("value");
    if (here != null) {
      here.limits().forEach(limits::put);
    }
    limits.put(limit, value);
  }

  /**
   * Changes the file so that it means in this cluster what it means in RabbitMQ. The queues that
   * end with their clients are left to the {@link Mirror}.
   *
   * @return the shovels and upstreams, which RabbitMQ still runs
   */
  List<List<String>> adapt() {
    addInternalExchanges();
    remove("queues", item -> !isImported(RabbitSide.queue(item)));
    remove("exchanges", item -> item.path("name").asText().startsWith(Topology.OWN_PREFIX));
    remove(
        "bindings",
        item ->
            item.path("source").asText().startsWith(Topology.OWN_PREFIX)
                || item.path("destination").asText().startsWith(Topology.OWN_PREFIX)
                || (item.path("destination_type").asText().equals("queue")
                    && !isImported(
                        queue(
                            new QueueName(
                                item.path("vhost").asText(), item.path("destination").asText())))));
    for (JsonNode item : file.path("exchanges")) {
      ((ObjectNode) item).put("type", RabbitSide.localType(item.path("type").asText()));
    }
    file.path("bindings").forEach(RabbitSide::restoreVoids);
    narrowPolicies();
    List<List<String>> held = new ArrayList<>();
    for (JsonNode item : file.path("parameters")) {
      String component = item.path("component").asText();
      if (HELD.contains(component)) {
        ((ObjectNode) item).put("paused", !runsInBoth(new ImportedShovel(item.path("value"))));
        held.add(List.of(item.path("vhost").asText(), component, item.path("name").asText()));
      }
    }
    return held;
  }

  /** From 4.2.9 and 4.3.3 on an export lacks them, although it has their bindings. */
  private void addInternalExchanges() {
    Set<QueueName> exported = new HashSet<>();
    file.path("exchanges").forEach(item -> exported.add(QueueName.of(item)));
    for (Topology topology : all.values()) {
      for (ExchangeDefinition one : topology.exchanges().values()) {
        if (one.internal()
            && !one.name().startsWith("amq.")
            && !exported.contains(new QueueName(one.vhost(), one.name()))) {
          file.withArrayProperty("exchanges")
              .addObject()
              .put("vhost", one.vhost())
              .put("name", one.name())
              .put("type", one.type())
              .put("durable", one.durable())
              .put("auto_delete", one.autoDelete())
              .put("internal", true)
              .set("arguments", Management.JSON.valueToTree(one.arguments()));
        }
      }
    }
  }

  boolean runsInBoth(ImportedShovel shovel) {
    return shovel.runsInBoth(
        shovel.source().map(this::queue).filter(Topology.Queue::isStream).isPresent());
  }

  private static boolean isImported(Topology.@Nullable Queue queue) {
    return queue != null && queue.isShared() && !queue.autoDelete();
  }

  /** The plan and the ledger read the file, so it gets the policies that the import would store. */
  private void narrowPolicies() {
    for (JsonNode item : parameters(OPERATOR_POLICY)) {
      ObjectNode value = table(item.path("value"));
      value.set("definition", table(value.path("definition")));
      ((ObjectNode) item).set("value", value);
    }
    Map<PolicyDefinition, List<PolicyDefinition>> replacements =
        RabbitMqPolicies.narrow(policies());
    for (JsonNode item : parameters(OPERATOR_POLICY)) {
      ObjectNode value = (ObjectNode) item.path("value");
      replacements
          .getOrDefault(policy(item, value, true), List.of())
          .forEach(one -> value.put("apply-to", one.appliesTo()));
    }
    for (JsonNode item : section("policies")) {
      PolicyDefinition policy = policy(item, item, false);
      for (PolicyDefinition one : replacements.getOrDefault(policy, List.of())) {
        ObjectNode node =
            one.name().equals(policy.name())
                ? (ObjectNode) item
                : ((ArrayNode) file.path("policies")).addObject().setAll((ObjectNode) item);
        node.put("name", one.name()).put("apply-to", one.appliesTo());
      }
    }
  }

  /** Some versions export a table as a list of pairs. */
  private static ObjectNode table(JsonNode value) {
    if (value instanceof ObjectNode table) {
      return table;
    }
    ObjectNode table = Management.JSON.createObjectNode();
    value.forEach(pair -> table.set(pair.path(0).asText(), pair.path(1)));
    return table;
  }

  static String target(JsonNode policy) {
    return policy.path("apply-to").asText("all");
  }

  static boolean federates(JsonNode policy) {
    return PolicyDefinition.OF_FEDERATION.stream().anyMatch(policy.path("definition")::has);
  }

  /** For a queue or an exchange that the start replaces. The import would say that it stays. */
  void leaveToMirror(String section, String vhost, String name) {
    remove(
        section,
        item ->
            item.path("name").asText().equals(name) && item.path("vhost").asText().equals(vhost));
  }

  private void remove(String section, Predicate<JsonNode> isRemoved) {
    if (file.path(section) instanceof ArrayNode items) {
      items.removeIf(isRemoved);
    }
  }
}
