package io.quorate.admin.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Clients;
import io.quorate.admin.service.Json;
import io.quorate.admin.service.NodeReports;
import io.quorate.raftqueue.api.ClientConnections.ClientChannel;
import io.quorate.raftqueue.api.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.ClientConnections.ClientConsumer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Connections, channels and consumers of all nodes. Each node describes its own. */
final class ClientResource {

  static final Schema CONNECTION =
      Schema.of(
          "Connection",
          "name string",
          "node string",
          "user string",
          "vhost string",
          "state string",
          "type string",
          "protocol string",
          "auth_mechanism string",
          "ssl boolean",
          "host string",
          "port integer",
          "peer_host string",
          "peer_port integer",
          "connected_at integer",
          "channels integer",
          "queues array",
          "queue_count integer",
          "channel_max integer",
          "frame_max integer",
          "timeout integer",
          "client_properties object",
          "recv_oct integer",
          "recv_oct_details rate",
          "send_oct integer",
          "send_oct_details rate");

  static final Schema CHANNEL =
      Schema.of(
          "Channel",
          "name string",
          "number integer",
          "node string",
          "user string",
          "vhost string",
          "state string",
          "confirm boolean",
          "transactional boolean",
          "prefetch_count integer",
          "global_prefetch_count integer",
          "consumer_count integer",
          "messages_unacknowledged integer",
          "messages_unconfirmed integer",
          "messages_uncommitted integer",
          "acks_uncommitted integer",
          "connection_details object");

  static final Schema CONSUMER =
      Schema.of(
          "Consumer",
          "id string",
          "consumer_tag string",
          "active boolean",
          "activity_status string",
          "ack_required boolean",
          "exclusive boolean",
          "prefetch_count integer",
          "messages_unacknowledged integer",
          "oldest_unacknowledged_ms integer?",
          "consumer_timeout integer",
          "arguments object",
          "queue object",
          "channel_details object");

  /** Names in a connection; it has the count of all queues that it consumes from. */
  private static final int MAX_NAMES = 10;

  private final Services services;

  ClientResource(Services services) {
    this.services = services;
  }

  // ---- of all nodes

  CompletableFuture<Reply> connections(Call call) {
    String text = call.query().getOrDefault("filter", "").strip().toLowerCase(Locale.ROOT);
    return list(call, Clients.CONNECTIONS, one -> has(one, text));
  }

  /** Whether a person would find a connection with this text. */
  private static boolean has(JsonObject connection, String text) {
    return Stream.of("name", "client_properties.connection_name", "user", "vhost")
        .flatMap(field -> Stream.ofNullable(Json.at(connection, field)))
        .anyMatch(value -> value.toString().toLowerCase(Locale.ROOT).contains(text));
  }

  CompletableFuture<Reply> connectionsOfVhost(Call call) {
    return list(call, Clients.CONNECTIONS, one -> text(one, "vhost").equals(call.vhost()));
  }

  CompletableFuture<Reply> connectionsOfUser(Call call) {
    return list(call, Clients.CONNECTIONS, one -> text(one, "user").equals(call.path("user")));
  }

  CompletableFuture<Reply> channels(Call call) {
    return list(call, Clients.CHANNELS, one -> true);
  }

  CompletableFuture<Reply> channelsOfVhost(Call call) {
    return list(call, Clients.CHANNELS, one -> text(one, "vhost").equals(call.vhost()));
  }

  CompletableFuture<Reply> channelsOfConnection(Call call) {
    return find(call, Clients.CONNECTIONS, call.path("connection"))
        .thenCompose(
            connection ->
                list(
                    call,
                    Clients.CHANNELS,
                    one ->
                        text(one.getAsJsonObject("connection_details"), "name")
                            .equals(call.path("connection"))));
  }

  CompletableFuture<Reply> channel(Call call) {
    return find(call, Clients.CHANNELS, call.path("channel")).thenApply(Reply::ok);
  }

  CompletableFuture<Reply> connection(Call call) {
    return find(call, Clients.CONNECTIONS, call.path("connection")).thenApply(Reply::ok);
  }

  CompletableFuture<Reply> consumers(Call call) {
    return list(call, Clients.CONSUMERS, one -> true);
  }

  CompletableFuture<Reply> consumersOfVhost(Call call) {
    String name = call.query().get("queue");
    if (name == null) {
      return list(
          call,
          Clients.CONSUMERS,
          one -> text(one.getAsJsonObject("queue"), "vhost").equals(call.vhost()));
    }
    return call.find(() -> call.catalog().queue(call.vhost(), name), "queue_not_found")
        .thenCompose(queue -> services.clients().consumersOf(call.user(), queue, call.statsMs()))
        .thenCompose(found -> Listing.of(call, found));
  }

  private CompletableFuture<Reply> list(Call call, String kind, Predicate<JsonObject> isChosen) {
    return visible(call, kind, isChosen).thenCompose(found -> Listing.of(call, found));
  }

  private CompletableFuture<List<JsonObject>> visible(
      Call call, String kind, Predicate<JsonObject> isChosen) {
    return services
        .clients()
        .list(call.user(), kind, call.statsMs())
        .thenApply(found -> found.stream().filter(isChosen).toList());
  }

  private CompletableFuture<JsonObject> find(Call call, String kind, String name) {
    return visible(call, kind, one -> text(one, "name").equals(name))
        .thenApply(found -> found.stream().findFirst().orElseThrow(() -> notOpen(name)));
  }

  private static HttpError notOpen(String name) {
    return HttpError.notFound("expected an open one, got " + name);
  }

  // ---- closing

  CompletableFuture<Reply> close(Call call) {
    String name = call.path("connection");
    return close(call, one -> text(one, "name").equals(name), 1)
        .thenApply(
            closed -> {
              if (closed.isEmpty()) {
                throw notOpen(name);
              }
              return Reply.NO_CONTENT;
            });
  }

  CompletableFuture<Reply> closeOfUser(Call call) {
    return close(call, one -> text(one, "user").equals(call.path("user")), Integer.MAX_VALUE)
        .thenApply(closed -> Reply.NO_CONTENT);
  }

  private CompletableFuture<List<JsonObject>> close(
      Call call, Predicate<JsonObject> isMeant, int expected) {
    String reason = call.headers().getOrDefault("x-reason", Clients.CLOSED);
    return services.clients().close(call.user(), isMeant, expected, reason, call.statsMs());
  }

  private static String text(JsonObject json, String field) {
    return json.get(field).getAsString();
  }

  // ---- of this node

  /** The replies of this node to requests for its clients. */
  Map<String, NodeReports.Reporter> reporters() {
    return Map.of(
        Clients.CONNECTIONS,
        details -> own(connection -> List.of(describe(connection))),
        Clients.CHANNELS,
        details ->
            own(
                connection ->
                    connection.channels().stream().map(one -> describe(connection, one)).toList()),
        Clients.CONSUMERS,
        details -> own(this::consumersOf),
        Clients.CLOSE,
        details ->
            services
                .node()
                .connections()
                .close(details.getOrDefault("name", ""), details.getOrDefault("reason", ""))
                .thenApply(Json::of));
  }

  private CompletableFuture<JsonElement> own(
      Function<ClientConnection, List<JsonObject>> describe) {
    return services
        .node()
        .connections()
        .list()
        .thenApply(
            connections -> {
              JsonArray all = new JsonArray();
              connections.forEach(one -> describe.apply(one).forEach(all::add));
              return all;
            });
  }

  private String nodeName() {
    return services.name(services.status().nodeId());
  }

  private JsonObject describe(ClientConnection connection) {
    List<String> queues =
        connection.channels().stream()
            .flatMap(channel -> channel.consumers().stream())
            .map(ClientConsumer::queue)
            .distinct()
            .sorted()
            .toList();
    return Json.object(
        "name",
        connection.name(),
        "node",
        nodeName(),
        "user",
        connection.user(),
        "vhost",
        connection.vhost(),
        "state",
        connection.state(),
        "type",
        "network",
        "protocol",
        connection.protocol(),
        "auth_mechanism",
        connection.mechanism(),
        "ssl",
        connection.encrypted(),
        "host",
        connection.host(),
        "port",
        connection.port(),
        "peer_host",
        connection.peerHost(),
        "peer_port",
        connection.peerPort(),
        "connected_at",
        connection.connectedAtMs(),
        "channels",
        connection.channels().size(),
        "queues",
        queues.stream().limit(MAX_NAMES).toList(),
        "queue_count",
        queues.size(),
        "channel_max",
        connection.channelMax(),
        "frame_max",
        connection.frameMax(),
        "timeout",
        connection.heartbeatSeconds(),
        "client_properties",
        connection.clientProperties(),
        "recv_oct",
        connection.receivedBytes().total(),
        "recv_oct_details",
        Json.rate(connection.receivedBytes().perSecond()),
        "send_oct",
        connection.sentBytes().total(),
        "send_oct_details",
        Json.rate(connection.sentBytes().perSecond()));
  }

  private JsonObject describe(ClientConnection connection, ClientChannel channel) {
    return Json.object(
        "name",
        name(connection, channel),
        "number",
        channel.number(),
        "node",
        nodeName(),
        "user",
        connection.user(),
        "vhost",
        connection.vhost(),
        "state",
        "running",
        "confirm",
        channel.confirms(),
        "transactional",
        channel.transactional(),
        "prefetch_count",
        channel.prefetch(),
        "global_prefetch_count",
        channel.channelPrefetch(),
        "consumer_count",
        channel.consumers().size(),
        "messages_unacknowledged",
        channel.unacked(),
        "messages_unconfirmed",
        channel.unconfirmed(),
        "messages_uncommitted",
        channel.uncommitted(),
        "acks_uncommitted",
        channel.uncommittedAcks(),
        "connection_details",
        Json.object(
            "name",
            connection.name(),
            "peer_host",
            connection.peerHost(),
            "peer_port",
            connection.peerPort()));
  }

  private static String name(ClientConnection connection, ClientChannel channel) {
    return "%s (%d)".formatted(connection.name(), channel.number());
  }

  private List<JsonObject> consumersOf(ClientConnection connection) {
    List<JsonObject> all = new ArrayList<>();
    for (ClientChannel channel : connection.channels()) {
      for (ClientConsumer consumer : channel.consumers()) {
        all.add(describe(connection, channel, consumer));
      }
    }
    return all;
  }

  private JsonObject describe(
      ClientConnection connection, ClientChannel channel, ClientConsumer consumer) {
    return Json.object(
        "id",
        services.status().nodeId() + "/" + consumer.id(),
        "consumer_tag",
        consumer.tag(),
        "active",
        true,
        "activity_status",
        "up",
        "ack_required",
        !consumer.autoAck(),
        "exclusive",
        consumer.exclusive(),
        "prefetch_count",
        consumer.prefetch(),
        "messages_unacknowledged",
        consumer.unacked(),
        "consumer_timeout",
        0,
        "arguments",
        consumer.arguments(),
        "queue",
        Json.object("name", consumer.queue(), "vhost", connection.vhost()),
        "channel_details",
        Json.object(
            "name",
            name(connection, channel),
            "number",
            channel.number(),
            "user",
            connection.user(),
            "node",
            nodeName(),
            "connection_name",
            connection.name(),
            "user_provided_name",
            connection.clientProperties().get("connection_name"),
            "peer_host",
            connection.peerHost(),
            "peer_port",
            connection.peerPort()));
  }
}
