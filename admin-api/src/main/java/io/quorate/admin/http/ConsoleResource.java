package io.quorate.admin.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.ClusterSummary;
import io.quorate.admin.service.Json;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.NodeState;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.Messages;
import io.quorate.raftqueue.api.NamePattern;
import io.quorate.raftqueue.api.PeekOptions;
import io.quorate.raftqueue.api.PeekResult;
import io.quorate.raftqueue.api.PolicyDefinition;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.RoutedMessage;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** What the console needs and RabbitMQ's API lacks. Programs can use it too. */
final class ConsoleResource {

  static final Schema CLUSTER =
      Schema.of(
          "ClusterHealth",
          "health string",
          "problems array",
          "notices array",
          "nodes_to_lose integer",
          "nodes array",
          "groups array");

  static final Schema NODE_CHANGE =
      Schema.of("NodeChange", "changed boolean", "moves array", "nodes_to_lose integer");

  static final Schema LEADER = Schema.of("Leader", "leader integer", "previous_leader integer?");

  static final Schema MESSAGES = Schema.of("Messages", "messages array", "next integer?");

  static final Schema MESSAGE =
      Schema.of(
          "Message",
          "payload string",
          "payload_encoding string",
          "payload_bytes integer",
          "redelivered boolean",
          "exchange string",
          "routing_key string",
          "message_count integer",
          "properties object");

  static final Schema TRANSFORMED =
      Schema.of(
          "TransformedMessage",
          "payload string",
          "payload_encoding string",
          "payload_bytes integer",
          "properties object",
          "nanoseconds integer");

  static final Schema ROUTED = Schema.of("Routed", "routed boolean");
  static final Schema ROUTE = Schema.of("Route", "queues array", "queue_count integer");
  static final Schema MATCHES = Schema.of("Matches", "queues array", "queue_count integer");

  /** Names in a reply; the reply has the count of all. */
  private static final int MAX_NAMES = 100;

  private static final int MAX_PAGE = 500;

  /** Characters of a body in a list of messages. */
  private static final int BODY_BYTES = 1 << 16;

  private final Services services;
  private final Messages messages;
  private final Sessions sessions;
  private final long getBytes;

  /**
   * @param getBytes maximum size of the messages that one call gets
   */
  ConsoleResource(Services services, Messages messages, Sessions sessions, long getBytes) {
    this.services = services;
    this.messages = messages;
    this.sessions = sessions;
    this.getBytes = getBytes;
  }

  // ---- sessions

  CompletableFuture<Reply> logIn(Call call) {
    String credentials = call.headers().get("authorization");
    if (credentials == null) {
      throw HttpError.badRequest("expected the header authorization");
    }
    return CompletableFuture.completedFuture(
        new Reply(204, null, null, Map.of("Set-Cookie", sessions.begin(credentials))));
  }

  CompletableFuture<Reply> logOut(Call call) {
    return CompletableFuture.completedFuture(
        new Reply(
            204,
            null,
            null,
            Map.of("Set-Cookie", sessions.end(call.headers().getOrDefault("authorization", "")))));
  }

  // ---- the cluster

  CompletableFuture<Reply> cluster(Call call) {
    return services
        .groups()
        .all(call.statsMs())
        .thenApply(
            groups ->
                Reply.ok(
                    describe(
                        new ClusterSummary(services.broker(), services.status()).of(groups),
                        groups)));
  }

  private JsonObject describe(GetStatusResponse status, List<Shard> groups) {
    return Json.object(
        "health",
        lower(status.getHealth().name(), "HEALTH_"),
        "problems",
        status.getProblemsList(),
        "notices",
        ClusterSummary.notices(status),
        "nodes_to_lose",
        status.getNodesToLose(),
        "nodes",
        status.getNodesList().stream()
            .map(
                node ->
                    Json.object(
                        "id",
                        node.getId(),
                        "name",
                        services.name(node.getId()),
                        "reachable",
                        node.getReachable(),
                        "state",
                        lower(node.getState().name(), "NODE_STATE_"),
                        "version",
                        node.getVersion()))
            .toList(),
        "groups",
        groups.stream().map(ConsoleResource::describe).toList());
  }

  private static JsonObject describe(Shard group) {
    return Json.object(
        "id",
        group.getId(),
        "leader",
        group.hasLeader() ? group.getLeader() : null,
        "term",
        group.getTerm(),
        "commit_index",
        group.getCommitIndex(),
        "replicas",
        group.getReplicasList().stream()
            .map(
                replica ->
                    Json.object(
                        "node",
                        replica.getNode(),
                        "reachable",
                        replica.getReachable(),
                        "behind",
                        replica.getReachable()
                            ? Math.max(0, group.getCommitIndex() - replica.getAppliedIndex())
                            : null))
            .toList());
  }

  private static String lower(String constant, String prefix) {
    return constant.substring(prefix.length()).toLowerCase(Locale.ROOT);
  }

  /** Drains, activates or removes a node. */
  CompletableFuture<Reply> setNodeState(Call call) {
    JsonItem body = call.body();
    NodeState state =
        switch (body.text("state", "")) {
          case "active" -> NodeState.NODE_STATE_ACTIVE;
          case "draining" -> NodeState.NODE_STATE_DRAINING;
          case "leaving" -> NodeState.NODE_STATE_LEAVING;
          default -> throw HttpError.badRequest("expected the state active, draining or leaving");
        };
    return services
        .maintenance()
        .setNodeState(
            SetNodeStateRequest.newBuilder()
                .setNode(integer(call, "node"))
                .setState(state)
                .setPlan(body.flag("plan", false))
                .build())
        .thenApply(
            outcome ->
                Reply.ok(
                    Json.object(
                        "changed",
                        outcome.getChanged(),
                        "moves",
                        outcome.getMovesList().stream()
                            .map(
                                move ->
                                    Json.object(
                                        "shard",
                                        move.getShard(),
                                        "from",
                                        move.getFromList(),
                                        "to",
                                        move.getToList()))
                            .toList(),
                        "nodes_to_lose",
                        outcome.getNodesToLose())));
  }

  CompletableFuture<Reply> transferLeader(Call call) {
    return services
        .maintenance()
        .transferLeader(
            TransferLeaderRequest.newBuilder()
                .setShard(integer(call, "group"))
                .setNode(call.body().integer("node", 0))
                .build(),
            call.statsMs())
        .thenApply(
            done ->
                Reply.ok(
                    Json.object(
                        "leader",
                        done.getLeader(),
                        "previous_leader",
                        done.hasPreviousLeader() ? done.getPreviousLeader() : null)));
  }

  private static int integer(Call call, String name) {
    try {
      return Integer.parseInt(call.path(name));
    } catch (NumberFormatException e) {
      throw HttpError.notFound("expected the number of a " + name + ", got " + call.path(name));
    }
  }

  // ---- messages

  /** Reads messages and leaves them in the queue. */
  CompletableFuture<Reply> peek(Call call) {
    boolean isBackwards = call.flag("backwards");
    PeekOptions options =
        new PeekOptions(
            number(call, "position", isBackwards ? PeekOptions.END : PeekOptions.FRONT),
            isBackwards,
            (int) Math.max(1, Math.min(MAX_PAGE, number(call, "count", 100))),
            (int) Math.min(Integer.MAX_VALUE, number(call, "body_bytes", BODY_BYTES)));
    return messages
        .peek(call.user(), call.vhost(), call.path("queue"), options)
        .thenApply(page -> Reply.ok(describe(page)));
  }

  private static long number(Call call, String name, long missing) {
    String text = call.query().get(name);
    try {
      long number = text == null ? missing : Long.parseLong(text);
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException e) {
      // refused below
    }
    throw HttpError.badRequest("invalid %s: expected 0 or more, got %s".formatted(name, text));
  }

  private JsonObject describe(PeekResult page) {
    return Json.object(
        "messages",
        page.messages().stream().map(this::describe).toList(),
        "next",
        page.next() == 0 ? null : page.next());
  }

  private JsonObject describe(PeekedMessage peeked) {
    Message message = peeked.getDelivery().getMessage();
    JsonObject described =
        Json.object(
            "position",
            peeked.getDelivery().getPosition(),
            "state",
            lower(peeked.getState().name(), ""),
            "node",
            peeked.getConsumerNode() == 0 ? null : services.name(peeked.getConsumerNode()),
            "consumer",
            peeked.getConsumerNode() == 0
                ? null
                : peeked.getConsumerNode() + "/" + peeked.getConsumer(),
            "unacked_ms",
            peeked.getConsumerNode() == 0 ? null : peeked.getUnackedMs(),
            "redelivered",
            peeked.getDelivery().getRedelivered(),
            "delivery_count",
            peeked.getDelivery().getDeliveryCount(),
            "exchange",
            message.getExchange(),
            "routing_key",
            message.getRoutingKey(),
            "properties",
            properties(message),
            "payload_bytes",
            peeked.getBodyBytes());
    ByteString body = message.getBody();
    ByteString text = body.size() < peeked.getBodyBytes() ? withoutCutCharacter(body) : body;
    addPayload(described, text.isValidUtf8() ? text : body, text.isValidUtf8());
    return described;
  }

  /** The start of a text can end within a character, of up to four bytes. */
  private static ByteString withoutCutCharacter(ByteString start) {
    for (int cut = 0; cut <= Math.min(3, start.size()); cut++) {
      ByteString text = start.substring(0, start.size() - cut);
      if (text.isValidUtf8()) {
        return text;
      }
    }
    return start;
  }

  /** As in RabbitMQ's API: the messages leave the queue, and are requeued if they are to stay. */
  CompletableFuture<Reply> get(Call call) {
    JsonItem body = call.body();
    Messages.Release release =
        switch (body.text("ackmode", "ack_requeue_true")) {
          case "ack_requeue_true", "reject_requeue_true" -> Messages.Release.REQUEUE;
          case "ack_requeue_false" -> Messages.Release.ACK;
          case "reject_requeue_false" -> Messages.Release.REJECT;
          default ->
              throw HttpError.badRequest(
                  "invalid ackmode: expected ack_requeue_true, ack_requeue_false,"
                      + " reject_requeue_true or reject_requeue_false, got "
                      + body.text("ackmode"));
        };
    boolean isBase64 =
        switch (body.text("encoding", "auto")) {
          case "auto" -> false;
          case "base64" -> true;
          default ->
              throw HttpError.badRequest(
                  "invalid encoding: expected auto or base64, got " + body.text("encoding"));
        };
    int count = body.integer("count", 1);
    int maxBytes = body.integer("truncate", Integer.MAX_VALUE);
    if (count < 1 || maxBytes < 0) {
      throw HttpError.badRequest(
          "invalid count or truncate: expected positive numbers, got %d and %d"
              .formatted(count, maxBytes));
    }
    return messages
        .get(
            call.user(),
            call.vhost(),
            call.path("queue"),
            Math.min(count, Messages.MAX_GET),
            getBytes,
            release,
            call.isAwaited())
        .thenCompose(
            got ->
                ready(call)
                    .thenApply(
                        ready -> {
                          long left =
                              release == Messages.Release.REQUEUE ? ready - got.size() : ready;
                          return Reply.ok(describe(got, left, isBase64, maxBytes));
                        }));
  }

  /** Never fails and never waits long: the messages of the reply may be gone from their queue. */
  private CompletableFuture<Long> ready(Call call) {
    QueueDefinition queue = call.catalog().queue(call.vhost(), call.path("queue"));
    return queue == null
        ? CompletableFuture.completedFuture(0L)
        : services
            .broker()
            .stats(queue.ref())
            .handle((stats, failure) -> stats == null ? 0 : stats.ready())
            .completeOnTimeout(0L, call.statsMs(), TimeUnit.MILLISECONDS);
  }

  /**
   * @param left messages in the queue behind them
   */
  private JsonArray describe(List<Delivery> got, long left, boolean isBase64, int maxBytes) {
    JsonArray described = new JsonArray();
    for (int i = 0; i < got.size(); i++) {
      Message message = got.get(i).getMessage();
      ByteString body = message.getBody();
      boolean isText = !isBase64 && body.isValidUtf8();
      ByteString shown = body.substring(0, Math.min(body.size(), maxBytes));
      JsonObject one =
          Json.object(
              "payload_bytes",
              body.size(),
              "redelivered",
              got.get(i).getRedelivered(),
              "exchange",
              message.getExchange(),
              "routing_key",
              message.getRoutingKey(),
              "message_count",
              Math.max(0, left + got.size() - 1 - i),
              "properties",
              properties(message));
      addPayload(one, isText ? withoutCutCharacter(shown) : shown, isText);
      described.add(one);
    }
    return described;
  }

  private Map<String, Object> properties(Message message) {
    Map<String, Object> properties = new HashMap<>(messages.properties(message));
    properties.values().removeIf(value -> value == null);
    return properties;
  }

  private static void addPayload(JsonObject message, ByteString body, boolean isText) {
    message.addProperty("payload_encoding", isText ? "string" : "base64");
    message.addProperty(
        "payload",
        isText ? body.toStringUtf8() : Base64.getEncoder().encodeToString(body.toByteArray()));
  }

  /** As in RabbitMQ's API. */
  CompletableFuture<Reply> publish(Call call) {
    JsonItem body = call.body();
    return messages
        .publish(
            call.user(),
            call.vhost(),
            call.exchange("exchange"),
            body.text("routing_key", ""),
            body.item("properties").table(),
            payload(body),
            false)
        .thenApply(queues -> Reply.ok(Json.object("routed", !queues.isEmpty())));
  }

  private static ByteString payload(JsonItem body) {
    String payload = body.text("payload", "");
    try {
      return body.text("payload_encoding", "string").equals("base64")
          ? ByteString.copyFrom(Base64.getDecoder().decode(payload))
          : ByteString.copyFromUtf8(payload);
    } catch (IllegalArgumentException e) {
      throw HttpError.badRequest("invalid payload: expected base64");
    }
  }

  // ---- what would happen

  /** The queues that would get a message. */
  CompletableFuture<Reply> route(Call call) {
    String exchange = call.exchange("exchange");
    String key = call.query().getOrDefault("routing_key", "");
    Map<String, Object> headers = headers(call);
    RoutedMessage message = () -> headers;
    return call.find(
            () -> call.catalog().route(call.vhost(), exchange, key, message), "exchange_not_found")
        .thenApply(
            queues -> {
              Set<QueueRef> found = new HashSet<>(queues);
              return Reply.ok(
                  names(
                      call.catalog().queues().stream()
                          .filter(queue -> found.contains(queue.ref()))
                          .toList()));
            });
  }

  private static Map<String, Object> headers(Call call) {
    String text = call.query().getOrDefault("headers", "");
    try {
      return text.isBlank() ? Map.of() : JsonItem.of(JsonParser.parseString(text)).table();
    } catch (JsonParseException e) {
      throw HttpError.badRequest("invalid headers: expected an object in JSON");
    }
  }

  /** The queues that a policy would apply to. */
  CompletableFuture<Reply> matches(Call call) {
    String pattern = call.query().getOrDefault("pattern", "");
    String problem = NamePattern.problem(pattern);
    if (problem != null) {
      throw HttpError.badRequest("invalid pattern: " + problem);
    }
    return CompletableFuture.completedFuture(
        Reply.ok(
            names(
                call.catalog()
                    .queuesOf(
                        new PolicyDefinition(
                            call.vhost(),
                            "",
                            false,
                            pattern,
                            call.query().getOrDefault("apply-to", "all"),
                            0,
                            Map.of())))));
  }

  /** The message as consumers would receive it from a queue with these steps. */
  CompletableFuture<Reply> transform(Call call) {
    JsonItem body = call.body();
    return messages
        .transform(
            body.text("steps"),
            body.text("exchange", ""),
            body.text("routing_key", ""),
            body.item("properties").table(),
            payload(body))
        .thenApply(
            transformed -> {
              Message message = transformed.message();
              JsonObject described =
                  Json.object(
                      "properties",
                      properties(message),
                      "payload_bytes",
                      message.getBody().size(),
                      "nanoseconds",
                      transformed.nanos());
              addPayload(described, message.getBody(), message.getBody().isValidUtf8());
              return Reply.ok(described);
            });
  }

  private static JsonObject names(List<QueueDefinition> queues) {
    return Json.object(
        "queues",
        queues.stream().map(QueueDefinition::name).sorted().limit(MAX_NAMES).toList(),
        "queue_count",
        queues.size());
  }
}
