package io.quorate.bridge.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Names what cannot cross between a RabbitMQ and this cluster. A <i>harm</i> loses or reorders the
 * messages of something that RabbitMQ has now, and refuses the start. A <i>warning</i> is about
 * what no broker shows, or loses nothing.
 */
final class Obstacles {

  private static final int MAX_WARNED_NAMES = 10;
  private static final int MAX_NAMES = 1_000;

  /** Fewer messages can wait for a moment in a queue whose consumers keep up. */
  private static final int BACKLOG = 100;

  private final Export export;
  private final List<String> warnings = new ArrayList<>();
  private final List<String> harms = new ArrayList<>();

  /**
   * @param isNew whether no migration runs yet
   */
  Obstacles(
      Migration migration, boolean isNew, Export export, RabbitClients clients, JsonNode overview) {
    this.export = export;
    if (!RabbitSide.hasStatistics(overview)) {
      addBlindSpots(migration.rabbit().user(), clients, isNew);
    }
    addRoutes();
    addRoutesByName(clients);
    addBacklogs(clients);
    addVoids();
    addBridges(migration);
    addAddresses(migration.rabbit(), overview);
    addProtocols(migration, clients.amqp10());
    if (overview.path("listeners").findValuesAsText("protocol").stream()
        .anyMatch(name -> name.contains("mqtt"))) {
      addRetained(!migration.terms().mqtt().isEmpty(), clients.mqtt());
    }
  }

  List<String> warnings() {
    return List.copyOf(warnings);
  }

  List<String> harms() {
    return List.copyOf(harms);
  }

  private void addBlindSpots(String user, RabbitClients clients, boolean isNew) {
    warnings.add(
        "RabbitMQ collects no statistics, so the plan cannot see clients of AMQP 1.0 or MQTT, and the"
            + " status shows none of its consumers. Workers that poll it with basic.get get no"
            + " messages from Quorate: move them before their publishers");
    // During a migration, these are its own connections.
    refuseOrWarn(
        isNew ? clients(clients.ofUser(user)) : List.of(),
        ("without statistics, the finish takes each connection of user '%s' for one of the migration,"
                + " and does not wait for it. Start with an administrator that no application uses")
            .formatted(user));
  }

  /** Only the default exchange reaches a queue without bindings, so no twin or reserve helps it. */
  private void addRoutesByName(RabbitClients clients) {
    List<String> callers = new ArrayList<>();
    List<String> shared = new ArrayList<>();
    export
        .all()
        .forEach(
            (vhost, topology) -> {
              Map<String, Topology.Queue> unbound = new HashMap<>(topology.queues());
              topology.bindings().stream()
                  .filter(BindingDefinition::toQueue)
                  .forEach(binding -> unbound.remove(binding.destination()));
              for (Topology.Queue queue : unbound.values()) {
                int consumers =
                    clients.consumers().getOrDefault(new QueueName(vhost, queue.name()), 0);
                // RabbitMQ lists a consumer seconds late, but an exclusive queue proves its client.
                if (queue.isTemporary()
                    && (queue.exclusive() || consumers > 0)
                    && !isSession(queue.name())) {
                  callers.add(name("queue", vhost, queue.name()));
                } else if (queue.autoDelete() && consumers > 1) {
                  shared.add(name("queue", vhost, queue.name()));
                }
              }
            });
    refuseOrWarn(
        callers,
        "replies by direct reply-to, or to an exclusive or server-named queue, stay in their broker:"
            + " move such clients together with their servers");
    refuse(
        shared,
        "when the consumers of an auto-delete queue without bindings have moved, RabbitMQ deletes it if the"
            + " migration's connection fails. Move its publishers before its last consumer");
    warn(
        queues(queue -> queue.autoDelete() && !queue.isTemporary()),
        "if the migration's connection fails after the consumers of an auto-delete queue have moved, RabbitMQ"
            + " deletes its backlog and what came through the default exchange. Move such publishers first,"
            + " and let the queue run empty before its last consumer moves");
  }

  /** A queue that expires is left to the account: Celery's results wait in such a queue. */
  private void addBacklogs(RabbitClients clients) {
    List<String> names = new ArrayList<>();
    clients
        .uses()
        .forEach(
            (name, use) -> {
              Topology.Queue queue = export.queue(name);
              if (queue != null
                  && queue.autoDelete()
                  && queue.isShared()
                  && !queue.expires()
                  && use.consumers() > 0
                  && use.ready() >= BACKLOG) {
                names.add(name.toString());
              }
            });
    refuse(
        names,
        "RabbitMQ deletes the backlog of an auto-delete queue if the migration's connection fails after"
            + " its consumers have moved. Let the queue run empty first");
  }

  /** See {@link RabbitSide#restoreVoids}. */
  private void addVoids() {
    announce(
        export.all().values().stream()
            .flatMap(topology -> topology.bindings().stream())
            .filter(one -> one.arguments().values().stream().anyMatch(Objects::isNull))
            .map(one -> name(one.toQueue() ? "queue" : "exchange", one.vhost(), one.destination()))
            .distinct()
            .toList(),
        "its binding has an argument that is void or the text 'undefined', which RabbitMQ shows alike."
            + " The migration takes it for void, so that any value of the header matches."
            + " If you meant the text, replace the binding in Quorate after the finish");
  }

  private void addRetained(boolean canRead, List<String> clients) {
    List<String> names = new ArrayList<>(canRead ? List.of() : clients(clients));
    export
        .all()
        .forEach(
            (vhost, topology) ->
                topology.bindings().stream()
                    .filter(
                        binding ->
                            isSession(binding.destination())
                                && !(canRead && Topics.isName(Topics.swap(binding.routingKey()))))
                    .map(binding -> name("queue", vhost, binding.destination()))
                    .distinct()
                    .forEach(names::add));
    refuseOrWarn(
        names,
        canRead
            ? "RabbitMQ cannot list retained MQTT messages, so only those come over whose topic has a subscription"
                + " without wildcards. Let a persistent session subscribe to each such topic, or publish them again"
            : "retained MQTT messages stay in RabbitMQ: add its MQTT port to bridge.allow, or publish them again");
  }

  private static boolean isSession(String queue) {
    return queue.startsWith(InternalQueues.MQTT_SESSION);
  }

  private static List<String> clients(List<String> addresses) {
    return addresses.stream().map(client -> "client " + client).toList();
  }

  /** For a harm that can also meet a client that is not connected now. */
  private void refuseOrWarn(List<String> names, String text) {
    refuse(names, text);
    if (names.isEmpty()) {
      warnings.add(text);
    }
  }

  private void addRoutes() {
    refuse(
        queues(Topology.Queue::isStream),
        "the messages of streams stay in the broker that received them. Move the publishers first,"
            + " and each consumer when it has read to the end in RabbitMQ");
    refuse(
        exchanges(exchange -> exchange.type().equals("x-delayed-message")),
        "the finish cannot see the messages that wait in a delayed exchange. Move its publishers,"
            + " and finish after the longest delay");
    refuse(
        exchanges(exchange -> exchange.type().endsWith("-hash")),
        "each broker chooses another queue for the same key, so the key loses its order. Let the"
            + " queues run empty, and move all publishers together");
    warn(
        queues(
            queue ->
                queue.arguments().containsKey("x-message-ttl")
                    && queue.arguments().containsKey("x-dead-letter-exchange")),
        "a delay of more than 25 s begins again at the finish. To avoid that, finish when RabbitMQ"
            + " has no message in such a queue");

    refuse(
        withSetting("delivery-limit", "0"::equals),
        "with a delivery limit of 0, RabbitMQ drops the messages that are under way when the migration"
            + " reconnects or changes direction. Raise the limit to 3, or let the queue run empty before its consumers move");
  }

  /** The queues and policies that have such a value for a key. */
  private List<String> withSetting(String key, Predicate<String> isAffected) {
    String argument = "x-" + key;
    List<String> names =
        queues(
            queue ->
                !queue.isStream()
                    && queue.arguments().containsKey(argument)
                    && isAffected.test(String.valueOf(queue.arguments().get(argument))));
    Stream.concat(
            export.section("policies").stream(), export.parameters(Export.OPERATOR_POLICY).stream())
        .filter(policy -> policy.findValuesAsText(key).stream().anyMatch(isAffected))
        .forEach(policy -> names.add(name("policy", policy)));
    return names;
  }

  private void addBridges(Migration migration) {
    refuse(
        shovels(ImportedShovel::endsByItself),
        "its copy would move as many messages again after the finish. Wait until it has ended in RabbitMQ");

    refuse(
        shovels(ImportedShovel::readsExchange),
        "a shovel from an exchange misses what is published between its deletion in RabbitMQ and"
            + " the finish. Bind a durable queue to the exchange, and shovel from that queue");
    refuse(
        shovels(
            one ->
                one.keepsExchange()
                    && !export.runsInBoth(one)
                    && one.source().map(export::queue).isPresent()),
        "the shovel publishes to the exchange of each message, and loses those that come from"
            + " Quorate. Give it a dest-exchange, or a src-uri without a host");
    Set<JsonNode> withUpstreams =
        export.parameters("federation-upstream").stream()
            .map(item -> item.path("vhost"))
            .collect(Collectors.toSet());
    refuse(
        export.section("policies").stream()
            .filter(
                policy -> Export.federates(policy) && withUpstreams.contains(policy.path("vhost")))
            .filter(policy -> Set.of("all", "exchanges").contains(Export.target(policy)))
            .map(policy -> name("policy", policy))
            .toList(),
        "a federated exchange misses what is published between the deletion of its upstream in"
            + " RabbitMQ and the finish. Resume the upstream in Quorate before you delete it in"
            + " RabbitMQ, and expect duplicates meanwhile");
    List<String> inBoth = shovels(export::runsInBoth);
    warn(
        inBoth,
        "each broker runs it for its own messages, so bridge.allow needs its destination now."
            + " Delete it in RabbitMQ before you finish");
    if (migration.held().size() > inBoth.size()) {
      warnings.add(
          ("%d shovels and upstreams are imported paused, and start when the migration is finished;"
                  + " delete them in RabbitMQ before you finish")
              .formatted(migration.held().size() - inBoth.size()));
    }
  }

  private void addAddresses(Rabbit rabbit, JsonNode overview) {
    refuse(
        bridgesTo(uri -> rabbit.isAt(uri, overview)),
        "it names RabbitMQ by a host, so after the finish its copy would use the broker that you stop."
            + " Give it URIs without a host, such as amqp:///VHOST");
    announce(
        bridgesTo(uri -> Rabbit.isLoopback(uri) && !rabbit.isAt(uri, overview)),
        "it names another broker by a loopback address, which for its copy means the host of a node"
            + " of Quorate. Give it an address that all nodes reach");
  }

  /** For one URI, or a list of them. */
  private static boolean hasUri(JsonNode uris, Predicate<BridgeUri> isAffected) {
    return uris.isArray()
        ? uris.valueStream().anyMatch(one -> hasUri(one, isAffected))
        : ImportedShovel.parse(uris).filter(isAffected).isPresent();
  }

  private List<String> bridgesTo(Predicate<BridgeUri> isAffected) {
    List<String> names =
        new ArrayList<>(
            shovels(
                one ->
                    hasUri(one.keys().path("src-uri"), isAffected)
                        || hasUri(one.keys().path("dest-uri"), isAffected)));
    Set<JsonNode> federated =
        export.section("policies").stream()
            .filter(Export::federates)
            .map(policy -> policy.path("vhost"))
            .collect(Collectors.toSet());
    export.parameters("federation-upstream").stream()
        .filter(
            item ->
                federated.contains(item.path("vhost"))
                    && hasUri(item.path("value").path("uri"), isAffected))
        .forEach(item -> names.add(name("upstream", item)));
    return names;
  }

  private void addProtocols(Migration migration, List<String> amqp10Clients) {
    Migration.Terms terms = migration.terms();
    if (!terms.isVersion4() || terms.amqp10Queues().isEmpty()) {
      refuse(
          clients(amqp10Clients),
          "messages of AMQP 1.0 can lose properties such as their subject. "
              + (terms.isVersion4()
                  ? "Name their queues with --amqp10-queues"
                  : "Let their queues run empty, and move these clients together"));
    }
    if (!migration.rabbit().mayImpersonate()) {
      warnings.add(
          "messages that go to RabbitMQ lose their user-id, since user '%s' lacks the tag impersonator"
              .formatted(migration.rabbit().user()));
    }
  }

  private List<String> queues(Predicate<Topology.Queue> isAffected) {
    List<String> names = new ArrayList<>();
    export
        .all()
        .forEach(
            (vhost, topology) ->
                topology.queues().values().stream()
                    .filter(isAffected)
                    .forEach(queue -> names.add(name("queue", vhost, queue.name()))));
    return names;
  }

  private List<String> exchanges(Predicate<ExchangeDefinition> isAffected) {
    return export.all().values().stream()
        .flatMap(topology -> topology.exchanges().values().stream())
        .filter(isAffected)
        .map(exchange -> name("exchange", exchange.vhost(), exchange.name()))
        .toList();
  }

  private List<String> shovels(Predicate<ImportedShovel> isAffected) {
    return export.parameters(Bridges.SHOVEL).stream()
        .filter(item -> isAffected.test(new ImportedShovel(item.path("value"))))
        .map(item -> name("shovel", item))
        .toList();
  }

  private static String name(String kind, JsonNode item) {
    return name(kind, item.path("vhost").asText(), item.path("name").asText());
  }

  static String name(String kind, String vhost, String name) {
    return "%s '%s' in vhost '%s'".formatted(kind, name, vhost);
  }

  void refuse(List<String> names, String text) {
    add(harms, names, MAX_NAMES, text);
  }

  void warn(List<String> names, String text) {
    add(warnings, names, MAX_WARNED_NAMES, text);
  }

  /** A warning that the operator has to read name by name. */
  void announce(List<String> names, String text) {
    add(warnings, names, MAX_NAMES, text);
  }

  private static void add(List<String> texts, List<String> names, int most, String text) {
    if (!names.isEmpty()) {
      String first = String.join(", ", names.stream().sorted().limit(most).toList());
      int more = names.size() - most;
      texts.add(first + (more > 0 ? " and " + more + " more" : "") + ": " + text);
    }
  }
}
