package io.quorate.admin.http;

import io.quorate.admin.Json;
import io.quorate.admin.service.NodeUsage;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The nodes, as RabbitMQ describes its own. */
record NodeResource(Services services) implements Routes.Resource {

  /**
   * @param figures null if the node does not reply
   */
  record NodeView(
      String name, String type, boolean running, @Json.Inline @Nullable Figures figures) {}

  record Figures(
      boolean beingDrained,
      long uptime,
      String osPid,
      int processors,
      int runQueue,
      long memUsed,
      long memLimit,
      boolean memAlarm,
      long diskFree,
      long diskFreeLimit,
      boolean diskFreeAlarm,
      long fdUsed,
      long fdTotal,
      int socketsUsed,
      long socketsTotal,
      int procUsed,
      int procTotal,
      List<String> partitions,
      String ratesMode,
      List<String> enabledPlugins,
      List<Application> applications,
      String rabbitmqVersion) {}

  record Application(String name, String description, String version) {}

  record NodeMemoryView(Map<String, Object> memory) {}

  record AuthenticationAttemptsView(
      String protocol, long authAttempts, long authAttemptsSucceeded, long authAttemptsFailed) {}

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

  @Override
  public void addTo(Routes routes) {
    routes.get("/nodes", Operation.GET_STATUS, "all nodes").listLater(NodeView.class, this::nodes);
    routes.get("/nodes/:node", Operation.GET_STATUS, "a node").oneLater(NodeView.class, this::node);
    routes
        .get("/nodes/:node/memory", Operation.GET_STATUS, "the memory of a node")
        .oneLater(NodeMemoryView.class, call -> usage(call).thenApply(NodeResource::memory));
    routes
        .get("/auth/attempts/:node", Operation.GET_STATUS, "logins of AMQP clients to a node")
        .listLater(AuthenticationAttemptsView.class, this::logins);
  }

  private CompletableFuture<Map<Integer, NodeUsage>> reports(Call call) {
    return services.reports().usageByNode(call.statsMs());
  }

  private CompletableFuture<List<NodeView>> nodes(Call call) {
    return reports(call)
        .thenApply(
            all -> services.status().nodes().stream().map(node -> describe(node, all)).toList());
  }

  private CompletableFuture<NodeView> node(Call call) {
    ClusterStatus.Node node = find(call);
    return reports(call).thenApply(all -> describe(node, all));
  }

  private CompletableFuture<NodeUsage> usage(Call call) {
    int id = find(call).id();
    return reports(call)
        .thenApply(
            all -> {
              NodeUsage usage = all.get(id);
              if (usage == null) {
                throw HttpError.unavailable("node " + call.path("node") + " is unreachable");
              }
              return usage;
            });
  }

  private static NodeMemoryView memory(NodeUsage usage) {
    long used = usage.memUsed();
    Map<String, Object> memory = new LinkedHashMap<>();
    MEMORY_USES.forEach(use -> memory.put(use, 0));
    memory.put("other_system", used);
    memory.put("strategy", "rss");
    memory.put("total", Json.object("rss", used, "allocated", used, "erlang", used));
    return new NodeMemoryView(memory);
  }

  private CompletableFuture<List<AuthenticationAttemptsView>> logins(Call call) {
    return usage(call)
        .thenApply(
            usage -> {
              long accepted = usage.logins().getOrDefault("accepted", 0L);
              long refused = usage.logins().getOrDefault("refused", 0L);
              return List.of(
                  new AuthenticationAttemptsView("amqp091", accepted + refused, accepted, refused));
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

  private static NodeView describe(ClusterStatus.Node node, Map<Integer, NodeUsage> reports) {
    NodeUsage usage = reports.get(node.id());
    return new NodeView(
        node.name(), "disc", usage != null, usage == null ? null : figures(node, usage));
  }

  private static Figures figures(ClusterStatus.Node node, NodeUsage usage) {
    return new Figures(
        node.state() != Membership.State.ACTIVE,
        usage.uptime(),
        usage.osPid(),
        usage.processors(),
        /* runQueue= */ 0,
        usage.memUsed(),
        usage.memLimit(),
        node.alarms().contains("memory"),
        usage.diskFree(),
        usage.diskFreeLimit(),
        node.alarms().contains("disk"),
        usage.fdUsed(),
        usage.fdTotal(),
        usage.connections() + usage.listeners().size(),
        /* socketsTotal= */ usage.fdTotal(),
        usage.procUsed(),
        MAX_THREADS,
        /* partitions= */ List.of(),
        "basic",
        List.of("rabbitmq_management", "rabbitmq_prometheus"),
        List.of(new Application("rabbit", "Quorate", Release.RABBITMQ_VERSION)),
        Release.RABBITMQ_VERSION);
  }
}
