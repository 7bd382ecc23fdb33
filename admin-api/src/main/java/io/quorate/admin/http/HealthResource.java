package io.quorate.admin.http;

import com.google.gson.JsonObject;
import io.quorate.admin.Json;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.ClusterStatus.Group;
import io.quorate.raftqueue.api.admin.HealthCheck;
import io.quorate.raftqueue.api.admin.NamelessProblems;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.tls.ServerTls;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Health checks: the status is 200, or 503 with a reason. */
record HealthResource(Services services, LocalNode local, @Nullable ServerTls tls)
    implements Routes.Resource {

  /**
   * @param incomplete the nodes and shards for which a check that passes cannot speak
   */
  record StatusView(
      String status,
      @Nullable Integer port,
      @Nullable String protocol,
      @Nullable List<String> protocols,
      @Nullable Integer connections,
      @Nullable Integer limit,
      @Nullable List<String> incomplete) {}

  /** Each check adds its own details. */
  record FailedCheckView(String status, String reason) {}

  private static final StatusView OK = new StatusView("ok", null, null, null, null, null, null);

  /** It outlasts an election, and ends before a client gives up, which so learns the reason. */
  private static final long CATALOG_MS = 5_000;

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/aliveness-test/:vhost", Operation.GET_OVERVIEW, "whether queues can be used")
        .oneLater(StatusView.class, this::aliveness);
    routes
        .get("/healthchecks/node", Operation.GET_STATUS, "whether queues can be used")
        .oneLater(StatusView.class, this::aliveness);
    routes
        .get("/healthchecks/node/:node", Operation.GET_STATUS, "whether queues can be used")
        .oneLater(StatusView.class, this::aliveness);
    for (String path : List.of("initialized", "initialized/with-data")) {
      check(
          routes,
          "metadata-store/" + path,
          Operation.CHECK_HEALTH,
          "this node accepts clients",
          this::ready);
    }
    for (String path : List.of("all-vhosts", "vhost/:vhost")) {
      for (String pattern : List.of("", "/pattern/:pattern")) {
        String name = "quorum-queues-without-elected-leaders/" + path + pattern;
        check(
            routes,
            name,
            Operation.GET_OVERVIEW, // the reply has names, so the login needs recent users
            "all replicated queues have a leader",
            this::leaders);
      }
    }
    check(routes, "alarms", Operation.CHECK_HEALTH, "no node has an alarm", this::alarms);
    check(
        routes,
        "local-alarms",
        Operation.CHECK_HEALTH,
        "this node has no alarm",
        this::localAlarms);
    check(
        routes,
        "virtual-hosts",
        Operation.CHECK_HEALTH,
        "all virtual hosts run",
        this::virtualHosts);
    check(
        routes,
        "node-is-quorum-critical",
        Operation.CHECK_HEALTH,
        "this node can be stopped",
        this::quorumCritical);
    check(
        routes,
        "port-listener/:port",
        Operation.CHECK_HEALTH,
        "this node has an open port",
        this::portListener);
    check(
        routes,
        "protocol-listener/:protocol",
        Operation.CHECK_HEALTH,
        "this node speaks a protocol",
        this::protocolListener);
    check(
        routes,
        "ready-to-serve-clients",
        Operation.CHECK_READINESS,
        "this node accepts clients",
        this::ready);
    check(
        routes,
        "is-in-service",
        Operation.CHECK_READINESS,
        "this node accepts clients and is not drained",
        call -> services.status().isAboutToStop() ? failed("the node is drained") : ready(call));
    check(
        routes,
        "reached-target-cluster-size",
        Operation.CHECK_READINESS,
        "all nodes are reachable",
        this::allNodes);
    check(
        routes,
        "below-node-connection-limit",
        Operation.CHECK_READINESS,
        "this node accepts another connection",
        this::belowConnectionLimit);
    check(
        routes,
        "certificate-expiration/:within/:unit",
        Operation.CHECK_HEALTH,
        "the certificate of this node is valid for so many days, weeks, months or years",
        this::certificate);
  }

  private static void check(
      Routes routes, String name, Operation operation, String summary, Endpoint.Action action) {
    routes
        .get("/health/checks/" + name, operation, summary)
        .reply(
            Map.of(200, Schema.of(StatusView.class), 503, Schema.of(FailedCheckView.class)),
            action);
  }

  /** Whether queues can be declared and used: the catalog and all shards have a leader. */
  private CompletableFuture<StatusView> aliveness(Call call) {
    String stalls = stalls(HealthCheck.SERVICE);
    if (!stalls.isEmpty()) {
      throw HttpError.unavailable(stalls);
    }
    requireLeaders();
    return services
        .broker()
        .refreshCatalog()
        .copy()
        .orTimeout(CATALOG_MS, TimeUnit.MILLISECONDS)
        .handleAsync(
            (refreshed, failure) -> {
              requireLeaders();
              if (failure != null) {
                throw HttpError.unavailable("the leader of the catalog group does not reply");
              }
              return OK;
            },
            services.executor());
  }

  private void requireLeaders() {
    List<Integer> leaderless = findLeaderless();
    if (!leaderless.isEmpty()) {
      throw HttpError.unavailable(describeLeaderless(leaderless.get(0)));
    }
  }

  /** The numbers of the groups without a leader, the catalog first. */
  private List<Integer> findLeaderless() {
    return services.status().groups().stream()
        .filter(group -> group.leader() == null)
        .map(Group::id)
        .toList();
  }

  /** It has only numbers, since some checks need no login. */
  private String describeLeaderless(int group) {
    return Group.name(group)
        + " has no leader"
        + services.status().nodes().stream()
            .filter(node -> !node.reachable())
            .map(node -> "; node " + node.id() + " does not reply")
            .collect(Collectors.joining());
  }

  /** Some checks need no login, and the others none for the virtual host of a stuck queue. */
  private String stalls(HealthCheck check) {
    return services.status().stalls(check).stream()
        .map(NamelessProblems::of)
        .map(Problem::text)
        .collect(Collectors.joining("; "));
  }

  /** Liveness probes use it, and must not restart the last node. So it only names what is down. */
  private CompletableFuture<Reply> virtualHosts(Call call) {
    String stalls = stalls(HealthCheck.LIVENESS);
    if (!stalls.isEmpty()) {
      return failed(stalls);
    }
    findLeaderless().stream().filter(group -> group >= 0).forEach(call.gathering()::missShard);
    return passed(call);
  }

  private CompletableFuture<Reply> leaders(Call call) {
    Predicate<String> names = Listing.search(call.path("pattern"));
    List<Integer> leaderless = findLeaderless().stream().filter(group -> group >= 0).toList();
    if (!leaderless.isEmpty() && !services.broker().isCatalogCurrent()) {
      // An old catalog may lack queues, and may have a user who was deleted since.
      return failed(
          describeLeaderless(leaderless.get(0))
              + "; this node cannot name the queues, since its catalog may be out of date");
    }
    List<JsonObject> queues =
        services.queuesVisibleTo(call.user()).stream()
            .filter(queue -> queue.ref().replicated() && leaderless.contains(queue.ref().shard()))
            .filter(queue -> call.matches("vhost", queue.vhost()) && names.test(queue.name()))
            .map(
                queue ->
                    Json.object(
                        "name", queue.name(), "virtual_host", queue.vhost(), "type", queue.type()))
            .toList();
    return queues.isEmpty() ? healthy(OK) : failed("queues have no leader", "queues", queues);
  }

  private CompletableFuture<Reply> alarms(Call call) {
    return alarms(services.status().nodes(), call);
  }

  private CompletableFuture<Reply> localAlarms(Call call) {
    return alarms(
        services.status().nodes().stream()
            .filter(node -> node.id() == services.status().nodeId())
            .toList(),
        call);
  }

  private static CompletableFuture<Reply> alarms(List<ClusterStatus.Node> nodes, Call call) {
    List<JsonObject> alarms = new ArrayList<>();
    for (ClusterStatus.Node node : nodes) {
      if (!node.reachable()) {
        call.gathering().missNode(node.id());
      }
      node.alarms()
          .forEach(alarm -> alarms.add(Json.object("node", node.name(), "resource", alarm)));
    }
    return alarms.isEmpty() ? passed(call) : failed("alarms block publishers", "alarms", alarms);
  }

  private static CompletableFuture<Reply> passed(Call call) {
    List<String> missing = call.gathering().missing();
    return healthy(
        missing.isEmpty() ? OK : new StatusView("ok", null, null, null, null, null, missing));
  }

  private static CompletableFuture<Reply> healthy(StatusView status) {
    return CompletableFuture.completedFuture(Reply.ok(status));
  }

  private static CompletableFuture<Reply> failed(String reason, @Nullable Object... details) {
    JsonObject body = Json.fieldsOf(new FailedCheckView("failed", reason));
    Json.object(details).asMap().forEach(body::add);
    return CompletableFuture.completedFuture(new Reply(503, body.toString(), Map.of()));
  }

  /** Whether shards would lose their majority with this node. As in RabbitMQ, one alone passes. */
  private CompletableFuture<Reply> quorumCritical(Call call) {
    return services
        .status()
        .findSilent()
        .thenComposeAsync(this::quorumCriticalWithout, services.executor());
  }

  private CompletableFuture<Reply> quorumCriticalWithout(Set<Integer> silent) {
    int self = services.status().nodeId();
    List<JsonObject> critical = new ArrayList<>();
    for (Redundancy.Quorum group : Redundancy.of(services.status()).without(silent).needing(self)) {
      if (services.status().nodes().size() > 1) {
        String name = Group.name(group.group());
        critical.add(
            Json.object(
                "name", name, "readable_name", name, "virtual_host", "/", "type", "quorum"));
      }
    }
    return critical.isEmpty()
        ? healthy(OK)
        : failed("queues would have no majority without this node", "queues", critical);
  }

  private CompletableFuture<Reply> portListener(Call call) {
    List<Integer> open =
        local.listeners().stream().map(LocalNode.Listener::port).distinct().toList();
    int port;
    try {
      port = Integer.parseInt(call.path("port"));
    } catch (NumberFormatException e) {
      throw HttpError.badRequest("invalid port: expected a number, got " + call.path("port"));
    }
    return open.contains(port)
        ? healthy(new StatusView("ok", port, null, null, null, null, null))
        : failed("no listener on this port", "missing", port, "ports", open);
  }

  private CompletableFuture<Reply> protocolListener(Call call) {
    String given = call.path("protocol");
    List<String> open =
        local.listeners().stream().map(LocalNode.Listener::protocol).distinct().toList();
    List<String> missing =
        Stream.of(given.split(",", -1)).filter(one -> !open.contains(listenerOf(one))).toList();
    return missing.isEmpty()
        ? healthy(new StatusView("ok", null, given, open, null, null, null))
        : failed("no listener for this protocol", "missing", missing, "protocols", open);
  }

  private static String listenerOf(String protocol) {
    String name = protocol.strip().toLowerCase(Locale.ROOT);
    return switch (name) {
      case "amqp091", "amqp0.9.1", "amqp0-9-1", "amqp-0-9-1", "amqp10", "amqp1.0" -> "amqp";
      case "amqps" -> "amqp/ssl";
      case "mqtts" -> "mqtt/ssl";
      case "streams" -> "stream/ssl";
      case "prometheus" -> "http/prometheus";
      default -> name;
    };
  }

  /** Whether this node accepts clients. One that reaches no majority cannot serve them. */
  private CompletableFuture<Reply> ready(Call call) {
    if (local.listeners().stream().noneMatch(one -> one.protocol().matches("amqp(/ssl)?"))) {
      return failed("the node does not accept clients yet");
    }
    String stalls = stalls(HealthCheck.ROUTING);
    if (!stalls.isEmpty()) {
      return failed(stalls);
    }
    return findLeaderless().stream()
        .filter(group -> group < 0)
        .findFirst()
        .map(catalog -> failed(describeLeaderless(catalog)))
        .orElseGet(() -> healthy(OK));
  }

  private CompletableFuture<Reply> allNodes(Call call) {
    List<String> missing =
        services.status().nodes().stream()
            .filter(node -> !node.reachable())
            .map(ClusterStatus.Node::name)
            .toList();
    return missing.isEmpty() ? healthy(OK) : failed("nodes are unreachable", "missing", missing);
  }

  private CompletableFuture<Reply> belowConnectionLimit(Call call) {
    int limit = local.maxConnections();
    return local
        .connections()
        .list()
        .thenCompose(
            open ->
                open.size() < limit
                    ? healthy(new StatusView("ok", null, null, null, open.size(), limit, null))
                    : failed(
                        "the node has the maximum number of connections",
                        "connections",
                        open.size(),
                        "limit",
                        limit));
  }

  /** Whether the certificate of this node is valid for some time. */
  private CompletableFuture<Reply> certificate(Call call) {
    Instant end = tls == null ? Instant.MAX : tls.expires();
    if (end.isAfter(later(call.path("within"), call.path("unit")))) {
      return healthy(OK);
    }
    List<JsonObject> expired =
        local.listeners().stream()
            .filter(one -> one.protocol().endsWith("/ssl") || one.protocol().startsWith("https"))
            .map(
                one ->
                    Json.object(
                        "node",
                        services.ownName(),
                        "protocol",
                        one.protocol(),
                        "port",
                        one.port(),
                        "certfile_expires_on",
                        List.of(end)))
            .toList();
    return failed("the certificate expires on " + end, "expired", expired);
  }

  private static Instant later(String count, String unit) {
    try {
      ChronoUnit known = ChronoUnit.valueOf(unit.toUpperCase(Locale.ROOT));
      if (known.compareTo(ChronoUnit.DAYS) >= 0 && known.compareTo(ChronoUnit.YEARS) <= 0) {
        return ZonedDateTime.now(ZoneOffset.UTC).plus(Integer.parseInt(count), known).toInstant();
      }
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
      // refused below
    }
    throw HttpError.badRequest(
        "invalid time: expected a number of days, weeks, months or years, got %s %s"
            .formatted(count, unit));
  }
}
