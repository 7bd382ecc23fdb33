package io.quorate.bridge.migration;

import static io.quorate.bridge.migration.Management.path;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.bridge.Context;
import io.quorate.bridge.PlainTables;
import io.quorate.raftqueue.api.admin.Migrations.RemoteQueue;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** RabbitMQ's definitions and figures. For one thread. */
final class RabbitSide implements Side, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RabbitSide.class);

  /** The bridges of every Quorate begin the names of their connections so. */
  private static final String OWN_CONNECTION = "quorate bridge";

  /** How their connections of AMQP 1.0 and MQTT call themselves. */
  private static final Pattern OWN_ID = Pattern.compile("quorate-[0-9a-f-]{36}");

  /** How the management API names a binding without a routing key and arguments. */
  static final String WITHOUT_KEY = "~";

  private static final String USE =
      "enable_queue_totals=true&columns=vhost,name,consumers,messages_ready,message_bytes_ready,"
          + "message_stats.get,message_stats.get_no_ack,message_stats.get_empty";

  private static final Map<String, Integer> USUAL_PORTS =
      Map.of("amqp", 5672, "amqp/ssl", 5671, "mqtt", 1883, "mqtt/ssl", 8883);
  private static final Set<String> DOWN = Set.of("down", "stopped", "crashed", "minority");

  private static final String WITHOUT_LEADERS = "quorum-queues-without-elected-leaders/all-vhosts";

  private final Management api;
  private final Probes probes;
  private final String user;

  /** Of the last reading. Arguments that differ only in the width of a number have several. */
  private final Map<BindingDefinition, List<String>> bindingPaths = new HashMap<>();

  /** The paths of the exchanges that the bridges have declared. */
  private final List<String> ownExchanges = new ArrayList<>();

  RabbitSide(Context context, Rabbit rabbit) {
    this.api = new Management(context.network(), rabbit);
    this.probes = new Probes(context, rabbit);
    this.user = rabbit.user();
  }

  Management api() {
    return api;
  }

  Probes probes() {
    return probes;
  }

  @Override
  public String name() {
    return "RabbitMQ";
  }

  /** By virtual host. The bindings come first: one that is missing then has lost its end too. */
  Map<String, Topology> read() throws IOException {
    Map<String, Topology> all = new HashMap<>();
    probes.closeIdle();
    bindingPaths.clear();
    ownExchanges.clear();
    JsonNode bindings = api.get("/bindings");
    for (JsonNode item : api.get("/exchanges?disable_stats=true")) {
      ExchangeDefinition exchange = exchange(item);
      if (exchange.name().startsWith(Topology.OWN_PREFIX)) {
        ownExchanges.add(path("/exchanges/%s/%s", exchange.vhost(), exchange.name()));
      } else {
        of(all, item).exchanges().put(exchange.name(), exchange);
      }
    }
    for (JsonNode item : api.get("/queues?disable_stats=true")) {
      of(all, item).queues().put(item.path("name").asText(), queue(item));
    }
    for (JsonNode item : bindings) {
      BindingDefinition listed = binding(item);
      if (isOfClient(listed)) {
        BindingDefinition binding = of(all, item).withoutReserve(listed);
        of(all, item).bindings().add(binding);
        bindingPaths
            .computeIfAbsent(binding, none -> new ArrayList<>())
            .add(pathOf(listed) + path("/%s", item.path("properties_key").asText()));
      }
    }
    return all;
  }

  /**
   * RabbitMQ shows a void argument, which asks only for the presence of a header, as a text. The
   * real text looks the same. Void matches that text too, so with this guess the destination misses
   * no message.
   */
  static void restoreVoids(JsonNode binding) {
    if (binding.path("arguments") instanceof ObjectNode table) {
      table.properties().stream()
          .filter(entry -> entry.getValue().asText().equals("undefined"))
          .forEach(entry -> entry.setValue(table.nullNode()));
    }
  }

  /** The management API refuses a null. Only in a binding does one mean something. */
  private static Map<String, Object> withoutVoids(Map<String, Object> arguments) {
    Map<String, Object> rest = new HashMap<>(arguments);
    rest.values().removeIf(Objects::isNull);
    return rest;
  }

  static BindingDefinition binding(JsonNode item) {
    restoreVoids(item);
    return new BindingDefinition(
        item.path("vhost").asText(),
        item.path("source").asText(),
        item.path("destination_type").asText().equals("queue"),
        item.path("destination").asText(),
        item.path("routing_key").asText(),
        arguments(item));
  }

  static boolean isOfClient(BindingDefinition binding) {
    return !binding.source().isEmpty() && !binding.source().startsWith(Topology.OWN_PREFIX);
  }

  private static Topology of(Map<String, Topology> all, JsonNode item) {
    return all.computeIfAbsent(item.path("vhost").asText(), vhost -> new Topology());
  }

  private static ExchangeDefinition exchange(JsonNode item) {
    return new ExchangeDefinition(
        item.path("vhost").asText(),
        item.path("name").asText(),
        localType(item.path("type").asText()),
        item.path("durable").asBoolean(),
        item.path("auto_delete").asBoolean(),
        item.path("internal").asBoolean(),
        arguments(item));
  }

  /** A downstream of RabbitMQ declares such a fanout too, where the other type is unknown. */
  static String localType(String type) {
    return type.equals("x-federation-upstream") ? "fanout" : type;
  }

  static Topology.Queue queue(JsonNode item) {
    Map<String, Object> arguments = arguments(item);
    arguments.remove("x-queue-type", "undefined");
    String type = item.path("type").asText();
    if (type.equals("quorum") || type.equals("stream")) {
      arguments.putIfAbsent("x-queue-type", type);
    }
    return new Topology.Queue(
        item.path("name").asText(),
        item.path("durable").asBoolean(),
        item.path("exclusive").asBoolean(),
        item.path("auto_delete").asBoolean(),
        arguments,
        DOWN.contains(item.path("state").asText()));
  }

  private static Map<String, Object> arguments(JsonNode item) {
    return table(item.path("arguments"));
  }

  static Map<String, Object> table(JsonNode table) {
    return PlainTables.of(
        table.isObject() ? Management.JSON.convertValue(table, Map.class) : Map.of());
  }

  /** Refused if there is no such queue. */
  Topology.Queue find(String vhost, String name) throws IOException {
    return queue(api.get(path("/queues/%s/%s?disable_stats=true", vhost, name)));
  }

  /**
   * The consumers of a queue, how often it was polled, and its backlog. Without statistics,
   * RabbitMQ shows only the number of ready messages.
   *
   * @param readyBytes negative if RabbitMQ does not show them
   */
  record Use(int consumers, long gets, long ready, long readyBytes) {
    static final Use NONE = new Use(0, 0, 0, 0);
  }

  /** Of all queues. The figures are seconds old, but reading them renews no lease. */
  Map<QueueName, Use> uses() throws IOException {
    Map<QueueName, Use> all = new HashMap<>();
    api.get("/queues?" + USE).forEach(item -> all.put(QueueName.of(item), use(item)));
    return all;
  }

  /** As {@link #uses()}, for those of some queues that exist. */
  Map<QueueName, Use> uses(Set<QueueName> queues) throws IOException {
    Map<QueueName, Use> some = new HashMap<>();
    for (QueueName queue : queues) {
      api.sendIfFound(HttpMethod.GET, path("/queues/%s/%s?", queue.vhost(), queue.name()) + USE)
          .ifPresent(item -> some.put(queue, use(item)));
    }
    return some;
  }

  private static Use use(JsonNode item) {
    return new Use(
        item.path("consumers").asInt(),
        QuorateSide.GETS.stream()
            .mapToLong(event -> item.path("message_stats").path(event.label()).asLong())
            .sum(),
        item.path("messages_ready").asLong(),
        item.path("message_bytes_ready").asLong(-1));
  }

  /** Returns the numbers of queues and of exchanges, which cost RabbitMQ next to nothing. */
  List<Long> totals() throws IOException {
    JsonNode totals = api.get("/overview?disable_stats=true").path("object_totals");
    return List.of(totals.path("queues").asLong(), totals.path("exchanges").asLong());
  }

  /**
   * Returns RabbitMQ's overview. Without statistics it lacks the listeners, so they come from two
   * health checks that name the protocols and the ports. A protocol gets only its usual port then.
   */
  JsonNode overview() throws IOException {
    JsonNode overview = api.get("/overview");
    if (!overview.has("listeners") && overview instanceof ObjectNode completed) {
      ArrayNode listeners = completed.putArray("listeners");
      Set<Integer> ports = new HashSet<>();
      api.check("port-listener/0").path("ports").forEach(port -> ports.add(port.asInt()));
      ports.forEach(port -> listeners.addObject().put("port", port));
      for (JsonNode protocol : api.check("protocol-listener/none").path("protocols")) {
        int usual = USUAL_PORTS.getOrDefault(protocol.asText(), 0);
        ObjectNode listener = listeners.addObject().put("protocol", protocol.asText());
        if (ports.contains(usual)) {
          listener.put("port", usual);
        }
      }
    }
    return overview;
  }

  static boolean hasStatistics(JsonNode overview) {
    return !overview.path("disable_stats").asBoolean();
  }

  @Override
  public boolean mayHaveClients(String vhost, String queue) throws IOException {
    try {
      return api.get(path("/queues/%s/%s?columns=consumers", vhost, queue))
              .path("consumers")
              .asInt(1)
          > 0;
    } catch (RefusedException gone) {
      return false;
    }
  }

  /** The figures of the queues of these virtual hosts. */
  List<RemoteQueue> figures(Collection<String> vhosts) throws IOException {
    Map<QueueName, Integer> consumers = consumers();
    List<RemoteQueue> queues = new ArrayList<>();
    for (JsonNode item : api.get("/queues?enable_queue_totals=true&columns=vhost,name,messages")) {
      QueueName name = QueueName.of(item);
      if (vhosts.contains(name.vhost())) {
        int count = consumers.getOrDefault(name, 0);
        queues.add(
            new RemoteQueue(
                name.vhost(),
                name.name(),
                item.path("messages").asLong(),
                count,
                !item.path("messages").isNumber()));
      }
    }
    return queues;
  }

  /**
   * The queues that do not work. A quorum queue without a leader looks empty and unused to every
   * other question, also to a passive declaration.
   */
  Set<QueueName> downQueues(Map<String, Topology> all) {
    Set<QueueName> down = new LinkedHashSet<>();
    all.forEach(
        (vhost, topology) ->
            topology.queues().values().stream()
                .filter(Topology.Queue::isDown)
                .forEach(queue -> down.add(new QueueName(vhost, queue.name()))));
    try {
      for (JsonNode item : api.check(WITHOUT_LEADERS).path("queues")) {
        down.add(new QueueName(item.path("virtual_host").asText(), item.path("name").asText()));
      }
    } catch (IOException | RefusedException e) {
      // The check is new in RabbitMQ 4.1, and a broker with very many processes refuses it.
      LOG.debug("RabbitMQ does not tell which queues have no leader: {}", e.getMessage());
    }
    return down;
  }

  /** Those of clients. */
  Map<QueueName, Integer> consumers() throws IOException {
    Map<QueueName, Integer> counts = new HashMap<>();
    JsonNode all;
    try {
      all = api.get("/consumers?columns=consumer_tag,queue.vhost,queue.name");
    } catch (RefusedException withoutStatistics) {
      return counts;
    }
    for (JsonNode item : all) {
      if (!item.path("consumer_tag").asText().startsWith(Crossing.CONSUMER_TAG)) {
        counts.merge(QueueName.of(item.path("queue")), 1, Integer::sum);
      }
    }
    return counts;
  }

  /**
   * A connection of an application, a shovel or a federation link.
   *
   * @param protocol empty if RabbitMQ has no statistics of the connection
   */
  record Client(String label, String user, String protocol) {}

  /**
   * Returns the connections that are not the migration's. Without statistics, RabbitMQ shows only
   * the user of a connection, so those of the migration's user are left out.
   */
  List<String> clients() throws IOException {
    List<Client> all = connections();
    boolean isOnlyUserKnown =
        all.stream().anyMatch(one -> one.protocol().isEmpty())
            && !hasStatistics(api.get("/overview"));
    return all.stream()
        .filter(one -> !(isOnlyUserKnown && one.user().equals(user)))
        .map(Client::label)
        .toList();
  }

  /** Returns all connections, but those that say that they are the migration's. */
  List<Client> connections() throws IOException {
    List<Client> clients = new ArrayList<>();
    for (JsonNode item :
        api.get(
            "/connections?columns=name,user,protocol,container_id,client_properties.connection_name,client_properties.client_id")) {
      JsonNode properties = item.path("client_properties");
      String label = properties.path("connection_name").asText("");
      String id = item.path("container_id").asText(properties.path("client_id").asText(""));
      if (!label.startsWith(OWN_CONNECTION) && !OWN_ID.matcher(id).matches()) {
        String address = item.path("name").asText().replaceFirst(" -> .*", "");
        String client = item.path("user").asText() + "@" + address;
        clients.add(
            new Client(
                label.isEmpty() ? client : client + " (" + label + ")",
                item.path("user").asText(),
                item.path("protocol").asText()));
      }
    }
    return clients;
  }

  @Override
  public Counts counts(String vhost, String queue) throws IOException {
    return probes
        .ask(vhost, List.of(queue))
        .getOrDefault(queue, Optional.empty())
        .orElse(Counts.NONE);
  }

  @Override
  public void declare(String vhost, Topology.Queue queue) throws IOException {
    api.send(
        HttpMethod.PUT,
        path("/queues/%s/%s", vhost, queue.name()),
        Map.of(
            "durable", queue.durable(),
            "auto_delete", queue.autoDelete(),
            "arguments", withoutVoids(queue.arguments())));
  }

  @Override
  public void declare(ExchangeDefinition exchange) throws IOException {
    api.send(
        HttpMethod.PUT,
        path("/exchanges/%s/%s", exchange.vhost(), exchange.name()),
        Map.of(
            "type", exchange.type(),
            "durable", exchange.durable(),
            "auto_delete", exchange.autoDelete(),
            "internal", exchange.internal(),
            "arguments", withoutVoids(exchange.arguments())));
  }

  @Override
  public void deleteQueue(String vhost, String queue) throws IOException {
    delete(path("/queues/%s/%s", vhost, queue));
  }

  @Override
  public void deleteUnusedQueue(String vhost, String queue) throws IOException {
    delete(path("/queues/%s/%s?if-unused=true", vhost, queue));
  }

  void deleteExchange(String vhost, String name) throws IOException {
    delete(path("/exchanges/%s/%s", vhost, name));
  }

  /** Those that the last {@link #read} has found. */
  void deleteOwnExchanges() throws IOException {
    for (String exchange : ownExchanges) {
      delete(exchange);
    }
  }

  private void delete(String path) throws IOException {
    api.sendIfFound(HttpMethod.DELETE, path);
  }

  @Override
  public void bind(BindingDefinition binding) throws IOException {
    if (!withoutVoids(binding.arguments()).equals(binding.arguments())) {
      probes.bind(binding);
      return;
    }
    api.send(
        HttpMethod.POST,
        pathOf(binding),
        Map.of("routing_key", binding.routingKey(), "arguments", binding.arguments()));
  }

  @Override
  public void unbind(BindingDefinition binding) throws IOException {
    for (String listed : bindingPaths.getOrDefault(binding, List.of())) {
      delete(listed);
    }
  }

  void unbind(BindingDefinition binding, String key) throws IOException {
    delete(pathOf(binding) + path("/%s", key));
  }

  private static String pathOf(BindingDefinition binding) {
    return path(
        "/bindings/%s/e/%s/%s/%s",
        binding.vhost(), binding.source(), binding.toQueue() ? "q" : "e", binding.destination());
  }

  @Override
  public void close() {
    api.close();
    probes.close();
  }
}
