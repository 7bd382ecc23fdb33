package io.quorate.admin.http;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Json;
import io.quorate.admin.service.QueueFilter;
import io.quorate.admin.service.QueueProblem;
import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.raftqueue.api.ClusterStatus.Group;
import io.quorate.raftqueue.api.DeleteCondition;
import io.quorate.raftqueue.api.ExclusiveAccess;
import io.quorate.raftqueue.api.PolicyDefinition;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueStats;
import io.quorate.raftqueue.api.QueueStats.Traffic;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Queues with their statistics; declares, purges and deletes them by the rights of AMQP. */
final class QueueResource {

  static final Schema QUEUE =
      Schema.of(
          "Queue",
          "name string",
          "vhost string",
          "type string",
          "durable boolean",
          "auto_delete boolean",
          "exclusive boolean",
          "arguments object",
          "node string",
          "state string",
          "consumers integer",
          "consumer_capacity number",
          "consumer_utilisation number",
          "problem string",
          "messages integer",
          "messages_details rate",
          "messages_ready integer",
          "messages_ready_details rate",
          "messages_unacknowledged integer",
          "messages_unacknowledged_details rate",
          "message_bytes integer",
          "memory integer",
          "message_stats object",
          "dropped object",
          "policy string?",
          "operator_policy string?",
          "effective_policy_definition object",
          "delivery_limit integer?",
          "leader string?",
          "members array?",
          "online array?");

  /** Of lists of queues, as in the table of endpoints. */
  static final String[] PARAMETERS =
      Stream.concat(Stream.of("?filter string", "?busiest boolean"), Stream.of(Samples.PARAMETERS))
          .toArray(String[]::new);

  static final Comparator<QueueDefinition> ORDER =
      Comparator.comparing(QueueDefinition::vhost).thenComparing(QueueDefinition::name);

  /** The figures by which queues are sorted without a description of each. */
  private static final Map<String, ToDoubleFunction<QueueStats>> FIGURES =
      Map.ofEntries(
          Map.entry("consumers", QueueStats::consumers),
          Map.entry("messages", QueueStats::messages),
          Map.entry("messages_ready", QueueStats::ready),
          Map.entry("messages_unacknowledged", QueueStats::unacked),
          Map.entry("message_bytes", QueueStats::bytes),
          Map.entry("memory", QueueStats::bytes),
          Map.entry("messages_details.rate", QueueStats::messagesPerSecond),
          Map.entry("messages_ready_details.rate", QueueStats::readyPerSecond),
          Map.entry("messages_unacknowledged_details.rate", QueueStats::unackedPerSecond),
          Map.entry("message_stats.publish", stats -> stats.published().total()),
          Map.entry("message_stats.deliver_get", stats -> stats.delivered().total()),
          Map.entry("message_stats.ack", stats -> stats.acked().total()),
          Map.entry("message_stats.publish_details.rate", stats -> stats.published().perSecond()),
          Map.entry(
              "message_stats.deliver_get_details.rate", stats -> stats.delivered().perSecond()),
          Map.entry("message_stats.ack_details.rate", stats -> stats.acked().perSecond()));

  private static final String LENGTHS = "lengths";
  private static final String RATES = "msg_rates";

  /** The busiest queues of a shard, and as many of the longest ones. */
  private static final int BUSIEST = 100;

  /** So many can all be looked at. */
  private static final int FEW = 500;

  private final Services services;

  QueueResource(Services services) {
    this.services = services;
  }

  // ---- lists

  CompletableFuture<Reply> list(Call call) {
    return list(call, call.catalog().queues().stream().filter(q -> call.sees(q.vhost())).toList());
  }

  CompletableFuture<Reply> listOfVhost(Call call) {
    return list(
        call,
        call.catalog().queues().stream().filter(q -> q.vhost().equals(call.vhost())).toList());
  }

  private CompletableFuture<Reply> list(Call call, List<QueueDefinition> visible) {
    QueueFilter filter = QueueFilter.parse(call.query().getOrDefault("filter", ""), call.catalog());
    List<QueueDefinition> queues = visible.stream().filter(filter::isInScope).toList();
    Samples lengths = Samples.of(call, LENGTHS);
    Samples rates = Samples.of(call, RATES);
    return (call.flag("busiest") && queues.size() > FEW
            ? busiest(queues)
            : CompletableFuture.completedFuture(queues))
        .thenCompose(candidates -> services.stats().filter(candidates, filter, call.statsMs()))
        .thenCompose(
            chosen ->
                new Listing<>(
                        call,
                        chosen,
                        queues.size(),
                        ORDER,
                        QueueDefinition::name,
                        part -> describe(part, call.statsMs(), lengths, rates),
                        keys(call))
                    .reply());
  }

  /** Null if the queues are not sorted by a figure. */
  private @Nullable Function<List<QueueDefinition>, CompletableFuture<List<@Nullable JsonElement>>>
      keys(Call call) {
    ToDoubleFunction<QueueStats> figure = FIGURES.get(call.query().getOrDefault("sort", ""));
    return figure == null
        ? null
        : queues ->
            services
                .stats()
                .of(queues, call.statsMs())
                .thenApply(
                    found -> {
                      Map<Long, JsonElement> byId = new HashMap<>();
                      found.forEach(
                          one ->
                              byId.put(
                                  one.queue().ref().id(),
                                  new JsonPrimitive(
                                      figure.applyAsDouble(
                                          one.stats() == null ? QueueStats.EMPTY : one.stats()))));
                      return queues.stream()
                          .<@Nullable JsonElement>map(queue -> byId.get(queue.ref().id()))
                          .toList();
                    });
  }

  CompletableFuture<Reply> get(Call call) {
    Samples lengths = Samples.of(call, LENGTHS);
    Samples rates = Samples.of(call, RATES);
    return find(call)
        .thenCompose(queue -> describe(List.of(queue), call.statsMs(), lengths, rates))
        .thenApply(
            described -> {
              JsonObject queue = described.get(0);
              if (queue == null) {
                throw HttpError.notFound("queue_not_found");
              }
              return Reply.ok(queue);
            });
  }

  /** Those with the most traffic, and those with the most messages. */
  private CompletableFuture<List<QueueDefinition>> busiest(List<QueueDefinition> queues) {
    return services
        .history()
        .busiest(BUSIEST)
        .thenApplyAsync(
            shards -> {
              Set<Long> ids = new HashSet<>();
              shards.values().forEach(found -> ids.addAll(found.keySet()));
              return queues.stream().filter(queue -> ids.contains(queue.ref().id())).toList();
            },
            services.executor());
  }

  private static CompletableFuture<QueueDefinition> find(Call call) {
    return call.find(
        () -> call.catalog().queue(call.vhost(), call.path("queue")), "queue_not_found");
  }

  private CompletableFuture<List<@Nullable JsonObject>> describe(
      List<QueueDefinition> queues, long timeoutMs, Samples lengths, Samples rates) {
    return services
        .stats()
        .of(queues, timeoutMs)
        .thenApply(
            figures -> {
              Map<Integer, String> nodes = new HashMap<>();
              services.status().nodes().forEach(n -> nodes.put(n.id(), n.name()));
              Map<Integer, Group> groups = new HashMap<>();
              services.status().groups().forEach(group -> groups.put(group.id(), group));
              Map<Long, JsonObject> byId = new HashMap<>();
              figures.forEach(
                  one -> {
                    JsonObject queue = describe(one, nodes, groups);
                    addTraffic(queue, one, lengths, rates);
                    byId.put(one.queue().ref().id(), queue);
                  });
              return queues.stream()
                  .<@Nullable JsonObject>map(queue -> byId.get(queue.ref().id()))
                  .toList();
            });
  }

  private JsonObject describe(
      QueueStatsCollector.Figures figures, Map<Integer, String> nodes, Map<Integer, Group> groups) {
    QueueDefinition queue = figures.queue();
    QueueStats stats = figures.stats() == null ? QueueStats.EMPTY : figures.stats();
    String node = figures.leader() == null ? "" : nodes.getOrDefault(figures.leader(), "");
    Group group = groups.get(queue.ref().shard());
    List<Integer> members = group == null ? null : group.members();
    PolicyDefinition policy = services.broker().catalog().policy(queue, false);
    PolicyDefinition operatorPolicy = services.broker().catalog().policy(queue, true);
    QueueSettings settings = services.broker().catalog().settings(queue);
    double capacity = stats.consumers() > 0 && stats.ready() == 0 ? 1.0 : 0.0;
    return Json.object(
        "name",
        queue.name(),
        "vhost",
        queue.vhost(),
        "type",
        queue.type(),
        "durable",
        queue.durable(),
        "auto_delete",
        queue.autoDelete(),
        "exclusive",
        queue.exclusive(),
        "arguments",
        queue.arguments(),
        "node",
        node,
        "state",
        figures.stats() == null ? "down" : "running",
        "problem",
        QueueProblem.of(figures, settings),
        "consumers",
        stats.consumers(),
        "consumer_capacity",
        capacity,
        "consumer_utilisation",
        capacity,
        "messages",
        stats.messages(),
        "messages_ready",
        stats.ready(),
        "messages_unacknowledged",
        stats.unacked(),
        "message_bytes",
        stats.bytes(),
        "memory",
        stats.bytes(),
        "dropped",
        dropped(stats.dropped()),
        "policy",
        policy == null ? null : policy.name(),
        "operator_policy",
        operatorPolicy == null ? null : operatorPolicy.name(),
        "effective_policy_definition",
        effective(policy, operatorPolicy),
        "delivery_limit",
        deliveryLimit(queue, settings),
        "leader",
        members == null ? null : node,
        "members",
        members == null ? null : members.stream().map(nodes::get).toList(),
        "online",
        members == null
            ? null
            : members.stream().filter(services.status()::isReachable).map(nodes::get).toList());
  }

  /** Messages that it did not keep since it was declared. */
  private static JsonObject dropped(QueueStats.Dropped dropped) {
    return Json.object(
        "expired",
        dropped.expired(),
        "over_length",
        dropped.overLength(),
        "over_delivery_limit",
        dropped.overDeliveryLimit(),
        "refused",
        dropped.refused(),
        "dead_lettered",
        dropped.deadLettered());
  }

  /** Clients take a missing limit of a quorum queue for the default one. */
  private static @Nullable Long deliveryLimit(QueueDefinition queue, QueueSettings settings) {
    if (settings.deliveryLimit() != QueueSettings.UNLIMITED) {
      return settings.deliveryLimit();
    }
    return queue.type().equals("quorum") ? -1L : null;
  }

  /** Rates, with their history if the caller asks for it. */
  private void addTraffic(
      JsonObject queue, QueueStatsCollector.Figures figures, Samples lengths, Samples rates) {
    QueueStats stats = figures.stats() == null ? QueueStats.EMPTY : figures.stats();
    Series history = services.history().queue(figures.queue().ref());
    Traffic in = stats.published();
    Traffic out = stats.delivered();
    Traffic acked = stats.acked();
    queue.add("messages_details", lengths.details(stats.messagesPerSecond(), history, "messages"));
    queue.add(
        "messages_ready_details",
        lengths.details(stats.readyPerSecond(), history, "messages_ready"));
    queue.add(
        "messages_unacknowledged_details",
        lengths.details(stats.unackedPerSecond(), history, "messages_unacknowledged"));
    JsonObject traffic = new JsonObject();
    add(traffic, "publish", in, rates, history);
    add(traffic, "deliver_get", out, rates, history);
    add(traffic, "ack", acked, rates, history);
    queue.add("message_stats", traffic);
  }

  private static void add(
      JsonObject stats, String name, Traffic traffic, Samples samples, @Nullable Series history) {
    stats.addProperty(name, traffic.total());
    stats.add(name + "_details", samples.details(traffic.perSecond(), history, name));
  }

  /** The keys of both policies; of two numbers the lower one counts. */
  static JsonObject effective(
      @Nullable PolicyDefinition policy, @Nullable PolicyDefinition operatorPolicy) {
    Map<String, Object> settings = new TreeMap<>();
    if (policy != null) {
      settings.putAll(policy.settings());
    }
    if (operatorPolicy != null) {
      operatorPolicy
          .settings()
          .forEach(
              (key, value) ->
                  settings.merge(
                      key,
                      value,
                      (own, operator) ->
                          own instanceof Number a && operator instanceof Number b
                              ? (Object) Math.min(a.longValue(), b.longValue())
                              : operator));
    }
    return Json.of(settings).getAsJsonObject();
  }

  // ---- changes

  CompletableFuture<Reply> declare(Call call) {
    String name = call.path("queue");
    JsonObject item = call.body().json();
    call.access().declareQueue(name, call.body().item("arguments").table());
    item.addProperty("name", name);
    item.addProperty("vhost", call.vhost());
    boolean exists = call.catalog().queue(call.vhost(), name) != null;
    return services
        .definitions()
        .put("queues", item)
        .thenApply(done -> exists ? Reply.NO_CONTENT : Reply.CREATED);
  }

  CompletableFuture<Reply> delete(Call call) {
    call.access().deleteQueue(call.path("queue"));
    DeleteCondition condition = DeleteCondition.of(call.flag("if-unused"), call.flag("if-empty"));
    return find(call)
        .thenCompose(
            queue ->
                services.broker().delete(ExclusiveAccess.requireShared(queue).ref(), condition))
        .thenApply(ready -> Reply.NO_CONTENT);
  }

  CompletableFuture<Reply> purge(Call call) {
    call.access().readQueue(call.path("queue"));
    return find(call)
        .thenCompose(queue -> services.broker().purge(ExclusiveAccess.requireShared(queue).ref()))
        .thenApply(purged -> Reply.NO_CONTENT);
  }
}
