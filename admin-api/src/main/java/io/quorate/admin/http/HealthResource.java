package io.quorate.admin.http;

import com.google.gson.JsonObject;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.ClusterStatus.Group;
import io.quorate.raftqueue.api.Problem;
import io.quorate.raftqueue.api.ServerTls;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Health checks: the status is 200, or 503 with a reason. */
final class HealthResource {

  static final Schema STATUS =
      Schema.of(
          "Status",
          "status string",
          "port integer?",
          "protocol string?",
          "connections integer?",
          "limit integer?");

  static final Schema FAILURE = Schema.of("FailedCheck", "status string", "reason string");

  private final Services services;

  HealthResource(Services services) {
    this.services = services;
  }

  /** Whether queues can be declared and used: the catalog and all shards have a leader. */
  CompletableFuture<Reply> aliveness(Call call) {
    return services
        .broker()
        .refreshCatalog()
        .thenApply(
            refreshed -> {
              for (Group group : services.status().groups()) {
                if (group.leader() == null) {
                  throw HttpError.unavailable(group.name() + " has no leader");
                }
              }
              return Reply.ok(Json.object("status", "ok"));
            });
  }

  CompletableFuture<Reply> alarms(Call call) {
    return alarms(services.status().nodes());
  }

  CompletableFuture<Reply> localAlarms(Call call) {
    return alarms(
        services.status().nodes().stream()
            .filter(node -> node.id() == services.status().nodeId())
            .toList());
  }

  private static CompletableFuture<Reply> alarms(List<ClusterStatus.Node> nodes) {
    List<JsonObject> alarms = new ArrayList<>();
    for (ClusterStatus.Node node : nodes) {
      node.alarms()
          .forEach(alarm -> alarms.add(Json.object("node", node.name(), "resource", alarm)));
    }
    return alarms.isEmpty() ? healthy() : failed("alarms block publishers", "alarms", alarms);
  }

  private static CompletableFuture<Reply> healthy(@Nullable Object... details) {
    JsonObject body = Json.object("status", "ok");
    Json.object(details).asMap().forEach(body::add);
    return CompletableFuture.completedFuture(Reply.ok(body));
  }

  private static CompletableFuture<Reply> failed(String reason, @Nullable Object... details) {
    JsonObject body = Json.object("status", "failed", "reason", reason);
    Json.object(details).asMap().forEach(body::add);
    return CompletableFuture.completedFuture(new Reply(503, body.toString(), null, Map.of()));
  }

  /** A virtual host is in the catalog, so none can be down by itself. */
  CompletableFuture<Reply> virtualHosts(Call call) {
    return healthy();
  }

  /** Whether shards would lose their majority with this node. */
  CompletableFuture<Reply> quorumCritical(Call call) {
    int self = services.status().nodeId();
    List<Problem> problems = services.status().problems();
    List<JsonObject> critical = new ArrayList<>();
    for (Group group : services.status().groups()) {
      long others =
          group.members().stream()
              .filter(node -> node != self && services.status().isReachable(node))
              .filter(node -> !Problem.isReplicaOut(problems, node, group.id()))
              .filter(node -> !services.status().isSittingOut(node, group.id()))
              .count();
      if (group.members().contains(self)
          && group.members().size() > 1
          && others <= group.members().size() / 2) {
        String name = group.name();
        critical.add(
            Json.object(
                "name", name, "readable_name", name, "virtual_host", "/", "type", "quorum"));
      }
    }
    return critical.isEmpty()
        ? healthy()
        : failed("queues would have no majority without this node", "queues", critical);
  }

  CompletableFuture<Reply> portListener(Call call) {
    List<Integer> open =
        services.node().listeners().stream().map(LocalNode.Listener::port).distinct().toList();
    int port;
    try {
      port = Integer.parseInt(call.path("port"));
    } catch (NumberFormatException e) {
      throw HttpError.badRequest("invalid port: expected a number, got " + call.path("port"));
    }
    return open.contains(port)
        ? healthy("port", port)
        : failed("no listener on this port", "missing", port, "ports", open);
  }

  CompletableFuture<Reply> protocolListener(Call call) {
    String given = call.path("protocol");
    String protocol =
        switch (given) {
          case "amqp091", "amqp0-9-1", "amqp-0-9-1" -> "amqp";
          case "amqps" -> "amqp/ssl";
          default -> given;
        };
    List<String> open =
        services.node().listeners().stream().map(LocalNode.Listener::protocol).distinct().toList();
    return open.contains(protocol)
        ? healthy("protocol", given)
        : failed("no listener for this protocol", "missing", List.of(given), "protocols", open);
  }

  /** Whether this node accepts clients. */
  CompletableFuture<Reply> ready(Call call) {
    return services.node().listeners().stream().anyMatch(one -> one.protocol().equals("amqp"))
        ? healthy()
        : failed("the node does not accept clients yet");
  }

  CompletableFuture<Reply> allNodes(Call call) {
    List<String> missing =
        services.status().nodes().stream()
            .filter(node -> !node.reachable())
            .map(ClusterStatus.Node::name)
            .toList();
    return missing.isEmpty() ? healthy() : failed("nodes are unreachable", "missing", missing);
  }

  CompletableFuture<Reply> belowConnectionLimit(Call call) {
    int limit = services.node().figures().maxConnections();
    return services
        .node()
        .connections()
        .list()
        .thenCompose(
            open ->
                open.size() < limit
                    ? healthy("connections", open.size(), "limit", limit)
                    : failed(
                        "the node has the maximum number of connections",
                        "connections",
                        open.size(),
                        "limit",
                        limit));
  }

  /** Whether the certificate of this node is valid for some time. */
  CompletableFuture<Reply> certificate(Call call) {
    ServerTls tls = services.tls();
    Instant end = tls == null ? Instant.MAX : tls.expires();
    if (end.isAfter(later(call.path("within"), call.path("unit")))) {
      return healthy();
    }
    List<JsonObject> expired =
        services.node().listeners().stream()
            .filter(one -> one.protocol().endsWith("/ssl") || one.protocol().startsWith("https"))
            .map(
                one ->
                    Json.object(
                        "node",
                        services.name(services.status().nodeId()),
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
