package io.quorate.admin.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Json;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.Right;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.QueueStats;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.api.VhostDefinition;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The cluster and its nodes: totals, memory, health. */
final class ClusterResource {

  static final Schema OVERVIEW =
      Schema.of(
          "Overview",
          "cluster_name string",
          "node string",
          "rabbitmq_version string",
          "management_version string",
          "quorate_version string",
          "product_name string",
          "product_version string",
          "rates_mode string",
          "disable_stats boolean",
          "enable_queue_totals boolean",
          "is_op_policy_updating_enabled boolean",
          "statistics_db_event_queue integer",
          "exchange_types array",
          "listeners array",
          "contexts array",
          "object_totals object",
          "queue_totals object",
          "message_stats object",
          "churn_rates object");

  static final Schema NODE_SCHEMA =
      Schema.of(
          "Node",
          "name string",
          "type string",
          "running boolean",
          "being_drained boolean?",
          "uptime integer?",
          "os_pid string?",
          "processors integer?",
          "run_queue integer?",
          "mem_used integer?",
          "mem_limit integer?",
          "mem_alarm boolean?",
          "disk_free integer?",
          "disk_free_limit integer?",
          "disk_free_alarm boolean?",
          "fd_used integer?",
          "fd_total integer?",
          "sockets_used integer?",
          "sockets_total integer?",
          "proc_used integer?",
          "proc_total integer?",
          "partitions array?",
          "rates_mode string?",
          "enabled_plugins array?",
          "applications array?",
          "rabbitmq_version string?");

  static final Schema MEMORY = Schema.of("NodeMemory", "memory object");
  static final Schema NAME = Schema.of("ClusterName", "name string");

  static final Schema FEATURE =
      Schema.of(
          "FeatureFlag",
          "name string",
          "state string",
          "desc string",
          "doc_url string",
          "stability string",
          "provided_by string");

  static final Schema LOGINS =
      Schema.of(
          "AuthenticationAttempts",
          "protocol string",
          "auth_attempts integer",
          "auth_attempts_succeeded integer",
          "auth_attempts_failed integer");

  /** Java has no limit of its own for threads. */
  private static final int MAX_THREADS = 1_048_576;

  /** What RabbitMQ has memory for: a strict client expects all of them. */
  private static final List<String> MEMORY_USES =
      List.of(
          "connection_readers",
          "connection_writers",
          "connection_channels",
          "connection_other",
          "queue_procs",
          "quorum_queue_procs",
          "stream_queue_procs",
          "stream_queue_replica_reader_procs",
          "stream_queue_coordinator_procs",
          "plugins",
          "metadata_store",
          "other_proc",
          "metrics",
          "mgmt_db",
          "mnesia",
          "quorum_ets",
          "metadata_store_ets",
          "other_ets",
          "binary",
          "msg_index",
          "code",
          "atom",
          "allocated_unused",
          "reserved_unallocated");

  /** Names that clients made for RabbitMQ ask for, and whether Quorate has the feature. */
  private static final Map<String, Boolean> FEATURES =
      new TreeMap<>(
          Map.of(
              "quorum_queue", true,
              "implicit_default_bindings", true,
              "user_limits", true,
              "virtual_host_metadata", true,
              "stream_queue", false));

  private final Services services;

  ClusterResource(Services services) {
    this.services = services;
  }

  // ---- of this node

  Map<String, NodeReports.Reporter> reporters() {
    return Map.of(
        NodeReports.NODE,
        details -> own(),
        History.MESSAGES,
        details ->
            CompletableFuture.completedFuture(Json.of(services.node().figures().messages())));
  }

  private CompletableFuture<JsonElement> own() {
    LocalNode.Figures figures = services.node().figures();
    return services
        .node()
        .connections()
        .list()
        .thenApply(
            connections ->
                Json.object(
                    "uptime",
                    figures.uptimeMs(),
                    "os_pid",
                    Long.toString(ProcessHandle.current().pid()),
                    "processors",
                    Runtime.getRuntime().availableProcessors(),
                    "mem_used",
                    figures.memoryUsed(),
                    "mem_limit",
                    figures.memoryLimit(),
                    "disk_free",
                    figures.diskFree(),
                    "disk_free_limit",
                    figures.diskLimit(),
                    "fd_used",
                    figures.openFiles(),
                    "fd_total",
                    figures.maxFiles(),
                    "proc_used",
                    figures.threads(),
                    "connections",
                    connections.size(),
                    "channels",
                    connections.stream().mapToInt(one -> one.channels().size()).sum(),
                    "listeners",
                    listeners(),
                    "messages",
                    figures.messages(),
                    "churn",
                    figures.churn(),
                    "logins",
                    figures.logins()));
  }

  private List<JsonObject> listeners() {
    String name = services.name(services.status().nodeId());
    return services.node().listeners().stream()
        .map(
            one ->
                Json.object(
                    "node",
                    name,
                    "protocol",
                    one.protocol(),
                    "ip_address",
                    one.host(),
                    "port",
                    one.port(),
                    "socket_opts",
                    new JsonObject()))
        .toList();
  }

  private CompletableFuture<Map<Integer, JsonElement>> reports(Call call) {
    return services
        .reports()
        .all(new NodeReports.Request(NodeReports.NODE, Map.of()), call.statsMs());
  }

  // ---- overview

  CompletableFuture<Reply> overview(Call call) {
    CompletableFuture<QueueStats> queues =
        Right.MONITORING.isOf(call.user()) ? totals(call) : totalsOfVisible(call);
    return reports(call)
        .thenCombine(queues, (reports, totals) -> Reply.ok(overview(call, reports, totals)));
  }

  /** Of all queues: one request for each shard. */
  private CompletableFuture<QueueStats> totals(Call call) {
    List<CompletableFuture<QueueStats>> replies =
        History.shards(services.status()).stream()
            .map(
                shard ->
                    services
                        .broker()
                        .totals(shard)
                        .copy()
                        .completeOnTimeout(QueueStats.EMPTY, call.statsMs(), TimeUnit.MILLISECONDS)
                        .exceptionally(failure -> QueueStats.EMPTY))
            .toList();
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done -> QueueStats.totals(replies.stream().map(CompletableFuture::join).toList()));
  }

  private CompletableFuture<QueueStats> totalsOfVisible(Call call) {
    if (call.catalog().vhosts().stream().allMatch(vhost -> call.sees(vhost.name()))) {
      return totals(call); // to ask for the figures of each queue takes long
    }
    return services
        .stats()
        .of(
            call.catalog().queues().stream().filter(one -> call.sees(one.vhost())).toList(),
            call.statsMs())
        .thenApply(
            figures ->
                QueueStats.totals(
                    figures.stream()
                        .map(one -> one.stats() == null ? QueueStats.EMPTY : one.stats())
                        .toList()));
  }

  private JsonObject overview(Call call, Map<Integer, JsonElement> reports, QueueStats queues) {
    boolean isMonitor = Right.MONITORING.isOf(call.user());
    JsonArray listeners = new JsonArray();
    if (isMonitor) {
      reports
          .values()
          .forEach(one -> listeners.addAll(((JsonObject) one).getAsJsonArray("listeners")));
    }
    long exchanges = 0;
    for (VhostDefinition vhost : call.catalog().vhosts()) {
      exchanges +=
          call.sees(vhost.name()) ? call.catalog().listedExchanges(vhost.name()).size() : 0;
    }
    return Json.object(
        "cluster_name",
        services.node().clusterName(),
        "node",
        services.name(services.status().nodeId()),
        "rabbitmq_version",
        Release.RABBITMQ_VERSION,
        "management_version",
        Release.RABBITMQ_VERSION,
        "quorate_version",
        Release.THIS.version(),
        "product_name",
        "Quorate",
        "product_version",
        Release.THIS.version(),
        "rates_mode",
        "basic",
        "disable_stats",
        false,
        "enable_queue_totals",
        false,
        "is_op_policy_updating_enabled",
        true,
        "statistics_db_event_queue",
        0,
        "exchange_types",
        call.catalog().exchangeTypes().entrySet().stream()
            .map(
                type ->
                    Json.object(
                        "name", type.getKey(), "description", type.getValue(), "enabled", true))
            .toList(),
        "listeners",
        listeners,
        "contexts",
        List.of(),
        "object_totals",
        Json.object(
            "connections",
            isMonitor ? sum(reports, "connections") : 0,
            "channels",
            isMonitor ? sum(reports, "channels") : 0,
            "consumers",
            queues.consumers(),
            "queues",
            call.catalog().queues().stream().filter(one -> call.sees(one.vhost())).count(),
            "exchanges",
            exchanges),
        "queue_totals",
        queueTotals(call, queues, isMonitor ? services.history().cluster() : null),
        "message_stats",
        isMonitor ? messageStats(call, reports) : new JsonObject(),
        "churn_rates",
        isMonitor ? churn(reports) : new JsonObject());
  }

  /** The sum of a figure of all nodes. */
  private static long sum(Map<Integer, JsonElement> reports, String path) {
    long sum = 0;
    for (JsonElement report : reports.values()) {
      JsonElement value = Json.at((JsonObject) report, path);
      sum += value == null ? 0 : value.getAsLong();
    }
    return sum;
  }

  /**
   * @param history null if the user does not see all queues
   */
  private static JsonObject queueTotals(Call call, QueueStats queues, @Nullable Series history) {
    Samples samples = Samples.of(call, "lengths");
    JsonObject totals = new JsonObject();
    add(totals, "messages", queues.ready() + queues.unacked(), samples, history);
    add(totals, "messages_ready", queues.ready(), samples, history);
    add(totals, "messages_unacknowledged", queues.unacked(), samples, history);
    return totals;
  }

  private static void add(
      JsonObject stats, String name, long count, Samples samples, @Nullable Series history) {
    stats.addProperty(name, count);
    double rate = history == null ? 0 : history.perSecond(name);
    stats.add(name + "_details", samples.details(rate, history, name));
  }

  private JsonObject messageStats(Call call, Map<Integer, JsonElement> reports) {
    Samples samples = Samples.of(call, "msg_rates");
    Series history = services.history().cluster();
    JsonObject stats = new JsonObject();
    for (String name : names(reports, "messages")) {
      add(stats, name, sum(reports, "messages." + name), samples, history);
    }
    return stats;
  }

  private static JsonObject churn(Map<Integer, JsonElement> reports) {
    JsonObject churn = new JsonObject();
    for (String name : names(reports, "churn")) {
      churn.addProperty(name, sum(reports, "churn." + name));
    }
    return churn;
  }

  private static Iterable<String> names(Map<Integer, JsonElement> reports, String field) {
    return reports.values().stream()
        .flatMap(one -> ((JsonObject) one).getAsJsonObject(field).keySet().stream())
        .distinct()
        .sorted()
        .toList();
  }

  // ---- nodes

  CompletableFuture<Reply> nodes(Call call) {
    return reports(call)
        .thenCompose(
            reports ->
                Listing.of(
                    call,
                    services.status().nodes().stream()
                        .map(node -> describe(node, (JsonObject) reports.get(node.id())))
                        .toList()));
  }

  CompletableFuture<Reply> node(Call call) {
    ClusterStatus.Node node = find(call);
    return reports(call)
        .thenApply(reports -> Reply.ok(describe(node, (JsonObject) reports.get(node.id()))));
  }

  CompletableFuture<Reply> memory(Call call) {
    ClusterStatus.Node node = find(call);
    return reports(call)
        .thenApply(
            reports -> {
              JsonObject report = (JsonObject) reports.get(node.id());
              if (report == null) {
                throw HttpError.notFound("node " + call.path("node") + " is unreachable");
              }
              long used = report.get("mem_used").getAsLong();
              JsonObject memory = new JsonObject();
              MEMORY_USES.forEach(use -> memory.addProperty(use, 0));
              memory.addProperty("other_system", used);
              memory.addProperty("strategy", "rss");
              memory.add("total", Json.object("rss", used, "allocated", used, "erlang", used));
              return Reply.ok(Json.object("memory", memory));
            });
  }

  /** Tools that were made for RabbitMQ ask for {@code rabbit@HOST}, with the host they talk to. */
  private ClusterStatus.Node find(Call call) {
    String name = call.path("node");
    List<ClusterStatus.Node> nodes = services.status().nodes();
    return nodes.stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .or(
            () ->
                nodes.stream()
                    .filter(
                        node ->
                            name.startsWith("rabbit@") && node.id() == services.status().nodeId())
                    .findFirst())
        .orElseThrow(
            () ->
                HttpError.notFound(
                    "unknown node: expected one of %s, got %s"
                        .formatted(nodes.stream().map(ClusterStatus.Node::name).toList(), name)));
  }

  private static JsonObject describe(ClusterStatus.Node node, @Nullable JsonObject report) {
    JsonObject described =
        Json.object("name", node.name(), "type", "disc", "running", report != null);
    if (report == null) {
      return described;
    }
    for (String same :
        List.of(
            "uptime",
            "os_pid",
            "processors",
            "mem_used",
            "mem_limit",
            "disk_free",
            "disk_free_limit",
            "fd_used",
            "fd_total",
            "proc_used")) {
      described.add(same, report.get(same));
    }
    Json.object(
            "being_drained",
            node.state() != Membership.State.ACTIVE,
            "run_queue",
            0,
            "mem_alarm",
            node.alarms().contains("memory"),
            "disk_free_alarm",
            node.alarms().contains("disk"),
            "sockets_used",
            report.get("connections").getAsInt() + report.getAsJsonArray("listeners").size(),
            "sockets_total",
            report.get("fd_total"),
            "proc_total",
            MAX_THREADS,
            "partitions",
            List.of(),
            "rates_mode",
            "basic",
            "enabled_plugins",
            List.of("rabbitmq_management", "rabbitmq_prometheus"),
            "applications",
            List.of(
                Json.object(
                    "name",
                    "rabbit",
                    "description",
                    "Quorate",
                    "version",
                    Release.RABBITMQ_VERSION)),
            "rabbitmq_version",
            Release.RABBITMQ_VERSION)
        .asMap()
        .forEach(described::add);
    return described;
  }

  CompletableFuture<Reply> clusterName(Call call) {
    return CompletableFuture.completedFuture(
        Reply.ok(Json.object("name", services.node().clusterName())));
  }

  CompletableFuture<Reply> logins(Call call) {
    ClusterStatus.Node node = find(call);
    return reports(call)
        .thenCompose(
            reports -> {
              JsonObject report = (JsonObject) reports.get(node.id());
              if (report == null || !report.has("logins")) {
                throw HttpError.notFound("node " + call.path("node") + " does not reply");
              }
              JsonObject logins = report.getAsJsonObject("logins");
              long accepted = logins.get("accepted").getAsLong();
              long refused = logins.get("refused").getAsLong();
              return Listing.of(
                  call,
                  List.of(
                      Json.object(
                          "protocol",
                          "amqp091",
                          "auth_attempts",
                          accepted + refused,
                          "auth_attempts_succeeded",
                          accepted,
                          "auth_attempts_failed",
                          refused)));
            });
  }

  // ---- features

  static CompletableFuture<Reply> features(Call call) {
    return Listing.of(
        call,
        FEATURES.entrySet().stream()
            .map(
                feature ->
                    Json.object(
                        "name",
                        feature.getKey(),
                        "state",
                        feature.getValue() ? "enabled" : "disabled",
                        "desc",
                        "",
                        "doc_url",
                        "",
                        "stability",
                        "stable",
                        "provided_by",
                        "quorate"))
            .toList());
  }

  /** Those that exist are always enabled. */
  static CompletableFuture<Reply> enableFeature(Call call) {
    String name = call.path("feature");
    Boolean exists = name.equals("all") ? Boolean.TRUE : FEATURES.get(name);
    if (exists == null) {
      throw HttpError.notFound("unknown feature flag: expected one of " + FEATURES.keySet());
    } else if (!exists) {
      throw HttpError.badRequest("Quorate has no feature " + name);
    }
    return CompletableFuture.completedFuture(Reply.NO_CONTENT);
  }

  /** Nodes take their share of the leaders without being asked. */
  static CompletableFuture<Reply> rebalance(Call call) {
    return CompletableFuture.completedFuture(Reply.NO_CONTENT);
  }

  /** What this version does not have. */
  static CompletableFuture<Reply> none(Call call) {
    return Listing.of(call, List.of());
  }

  static CompletableFuture<Reply> auth(Call call) {
    return CompletableFuture.completedFuture(Reply.ok(Json.object("oauth_enabled", false)));
  }
}
