package io.quorate.chaos.everything;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Salvage;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Performs the actions of one virtual host that use the HTTP API or the admin API. Thread-safe. */
record Operator(String vhost) {
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .connectTimeout(Duration.ofSeconds(3))
          .build();
  private static final Gson GSON = new Gson();
  private static final String GUEST = "guest";
  private static final int PAGE = 500;
  private static final String TRASH = "quorate/v1/trash";
  private static final Duration RESTORE_PAUSE = Duration.ofMillis(250);

  void addPublisher(Endpoint node) throws IOException, InterruptedException {
    addUser(node, Application.PUBLISHER, "");
  }

  private void addUser(Endpoint node, String user, String tags)
      throws IOException, InterruptedException {
    call(node, "PUT users/" + user, Map.of("password", user, "tags", tags));
  }

  void perform(Attempt attempt) throws IOException, InterruptedException, AdminApi.AdminException {
    Action action = attempt.action;
    Endpoint node = attempt.node;
    String name = vhost + "/" + action.target();
    String queue = "quorate/v1/queues/" + name;
    String policy =
        (action.target().startsWith(Action.OPERATOR) ? "operator-policies/" : "policies/") + name;
    switch (action.verb()) {
      case ADD_VHOST -> addVhost(node, action);
      case DELETE_VHOST -> {
        String user = action.has("user") ? action.text("user") : GUEST;
        if (!user.equals(GUEST)) {
          addUser(node, user, "administrator");
        }
        callAs(user, node, "DELETE vhosts/" + vhost, Map.of());
      }
      case PERMIT -> permit(node, Application.PUBLISHER, action.text("write"));
      case QUOTA -> call(node, "PUT vhost-limits/" + vhost + "/max-bytes", action.details());
      case SET_POLICY -> {
        Map<String, Object> body = new TreeMap<>(action.details());
        body.put("apply-to", action.target().startsWith(Action.EXCHANGE) ? "exchanges" : "queues");
        call(node, "PUT " + policy, body);
      }
      case DELETE_POLICY -> call(node, "DELETE " + policy, Map.of());
      case TAKE ->
          call(
                  node,
                  "POST queues/" + name + "/get",
                  Map.of(
                      "count",
                      Math.min(PAGE, action.number("count")),
                      "encoding",
                      "auto",
                      "ackmode",
                      "ack_requeue_" + action.text("answer").equals("requeue")))
              .getAsJsonArray()
              .forEach(message -> attempt.messages.add(numberOf(message)));
      case READ -> read(attempt, queue, "from=first");
      case PEEK -> read(attempt, queue, "position=0");
      case PEEK_LETTERS -> {
        for (JsonElement message : peek(node, queue, "count=" + PAGE).getAsJsonArray("messages")) {
          if (textIn(message, "state").equals("dead_letter")) {
            attempt.messages.add(numberOf(message));
          }
        }
      }
      case RESTORE -> restore(attempt);
      case DROP_TRASH -> {
        for (TrashedEntry entry : listRemovals(attempt)) {
          call(node, "DELETE " + TRASH + "/" + entry.id(), Map.of());
        }
      }
      case SALVAGE -> salvage(action, node);
      case PAUSE -> call(node, "PUT queues/" + name + "/pause", Map.of());
      case RESUME -> call(node, "PUT queues/" + name + "/resume", Map.of());
      case CANCEL_DELAYED -> call(node, "POST " + queue + "/cancel-delayed", action.details());
      case REPAIR_DELETE -> repair(attempt, queue, "delete");
      case REPAIR_MOVE -> repair(attempt, queue, "move");
      case REPAIR_RETRY -> repair(attempt, queue, "retry");
      case MOVE_MESSAGES -> call(node, "POST " + queue + "/move", Map.of("to", action.text("to")));
      case MOVE_TO_SHARD -> call(node, "PUT " + queue + "/shard-move", action.details());
      case SHOVEL -> call(node, "PUT parameters/shovel/" + name, Map.of("value", shovel(action)));
      case RESTART_SHOVEL -> call(node, "DELETE shovels/vhost/" + name + "/restart", Map.of());
      case DELETE_SHOVEL -> call(node, "DELETE parameters/shovel/" + name, Map.of());
      case UPSTREAM ->
          call(
              node,
              "PUT parameters/federation-upstream/" + name,
              Map.of(
                  "value",
                  Map.of(
                      "uri", "amqp:///" + vhost, "queue", action.target(), "reconnect-delay", 1)));
      case TRIM -> Objects.requireNonNull(node.admin()).trimStream(vhost, action.target(), "last");
      default -> throw new IllegalArgumentException("no action of an operator: " + action);
    }
  }

  private void addVhost(Endpoint node, Action action) throws IOException, InterruptedException {
    call(node, "PUT vhosts/" + vhost, Map.of());
    if (action.has("maxBody")) {
      call(
          node,
          "PUT vhost-limits/" + vhost + "/max-message-bytes",
          Map.of("value", action.number("maxBody")));
    }
    permit(node, GUEST, ".*");
  }

  private void permit(Endpoint node, String user, String write)
      throws IOException, InterruptedException {
    call(
        node,
        "PUT permissions/" + vhost + "/" + user,
        Map.of("configure", ".*", "read", ".*", "write", write));
  }

  private Map<String, Object> shovel(Action action) {
    String destination =
        action.text("to").startsWith(Action.EXCHANGE) ? "dest-exchange" : "dest-queue";
    Map<String, Object> keys =
        new TreeMap<>(
            Map.of(
                "src-uri",
                "amqp:///" + vhost,
                "dest-uri",
                "amqp:///" + vhost,
                "src-queue",
                action.target(),
                destination,
                action.text("to"),
                "src-prefetch-count",
                action.number("prefetch"),
                "src-delete-after",
                action.text("end"),
                "reconnect-delay",
                1));
    // RabbitMQ 3 lacks these keys, and its shovel declares only a queue that is missing.
    if (!action.text("isOfRelease3").equals("true")) {
      keys.put("src-predeclared", true);
      keys.put("dest-predeclared", true);
    }
    return keys;
  }

  /** Acts on all messages, or on every second one near the head. */
  private void repair(Attempt attempt, String queue, String command)
      throws IOException, InterruptedException {
    Map<String, Object> body = new TreeMap<>(attempt.action.details());
    if (body.remove("some") != null) {
      List<Long> positions = new ArrayList<>();
      for (JsonElement message : peek(attempt.node, queue, "count=20").getAsJsonArray("messages")) {
        if (numberOf(message) % 2 == 0) {
          attempt.messages.add(numberOf(message));
          positions.add(message.getAsJsonObject().get("position").getAsLong());
        }
      }
      if (positions.isEmpty()) {
        return;
      }
      body.put("positions", positions);
    }
    call(attempt.node, "POST " + queue + "/messages/" + command, body);
  }

  /** The entries that began with messages, the oldest first. */
  List<TrashedEntry> listTrash(Endpoint node) throws IOException, InterruptedException {
    JsonObject trash = call(node, "GET " + TRASH + "?vhost=" + vhost, Map.of()).getAsJsonObject();
    if (!trash.getAsJsonArray("silent_shards").isEmpty()) {
      throw new IOException(
          "the shards " + trash.get("silent_shards") + " do not list their trash");
    }
    List<TrashedEntry> entries = new ArrayList<>();
    for (JsonElement entry : trash.getAsJsonArray("entries")) {
      if (numberIn(entry.getAsJsonObject(), "messages") > 0) {
        entries.add(entryOf(entry));
      }
    }
    Collections.reverse(entries);
    return entries;
  }

  private static TrashedEntry entryOf(JsonElement entry) {
    return new TrashedEntry(
        textIn(entry, "id"),
        textIn(entry, "queue"),
        textIn(entry, "type"),
        textIn(entry, "cause"),
        textIn(entry, "state"),
        textIn(entry, "target"),
        textIn(entry, "note"),
        numberIn(entry.getAsJsonObject(), "remaining"),
        entry.getAsJsonObject().get("vhost_deleted").getAsBoolean());
  }

  private List<TrashedEntry> listRemovals(Attempt attempt)
      throws IOException, InterruptedException {
    return listTrash(attempt.node).stream()
        .filter(entry -> entry.queue().equals(attempt.action.target()))
        .filter(TrashedEntry::isOfPurgeOrDeletion)
        .toList();
  }

  private void restore(Attempt attempt) throws IOException, InterruptedException {
    for (TrashedEntry entry : listRemovals(attempt)) {
      if (entry.hasYielded()) {
        throw new Attempt.RefusedException(entry.note());
      }
      try {
        restoreEntry(attempt, entry);
      } catch (Attempt.RefusedException | ConnectException | HttpConnectTimeoutException e) {
        // An earlier request can have begun the restore, so the outcome is unknown.
        throw new IOException(Performer.describe(e), e);
      }
    }
  }

  /** It asks for the progress by repeating the request, which must do no harm. */
  private void restoreEntry(Attempt attempt, TrashedEntry listed)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + Performer.ANSWER_LIMIT.toNanos();
    TrashedEntry entry = listed;
    while (!entry.state().equals("restored")) {
      if (System.nanoTime() > deadline) {
        throw new IOException("expected the end of the restore, got " + entry);
      }
      Await.pause(RESTORE_PAUSE);
      entry = beginRestore(attempt.node, listed.id(), attempt.action.text("to"));
    }
  }

  private TrashedEntry beginRestore(Endpoint node, String id, String to)
      throws IOException, InterruptedException {
    String request = "POST %s/%s/restore".formatted(TRASH, id);
    return entryOf(call(node, request, Map.of("to", to)).getAsJsonObject().get("entry"));
  }

  /** A restore would declare its target with the limits of the old queue. */
  private void salvage(Action action, Endpoint node) throws IOException, InterruptedException {
    if (action.has("ofDeletedVhost")) {
      addVhost(node, action);
    }
    String to = Salvage.queueFor(action.target());
    String type = action.text("type").equals("stream") ? "stream" : "classic";
    call(
        node,
        "PUT queues/" + vhost + "/" + to,
        Map.of("durable", true, "arguments", Map.of("x-queue-type", type)));
    beginRestore(node, action.text("entry"), to);
  }

  private void read(Attempt attempt, String queue, String first)
      throws IOException, InterruptedException {
    String place = first;
    while (true) {
      JsonObject page = peek(attempt.node, queue, place + "&count=" + PAGE);
      page.getAsJsonArray("messages").asList().stream()
          .filter(message -> !textIn(message, "state").equals("dead_letter"))
          .forEach(message -> attempt.messages.add(numberOf(message)));
      if (numberIn(page, "next") < 0 || page.getAsJsonArray("messages").isEmpty()) {
        return;
      }
      place = "position=" + numberIn(page, "next");
    }
  }

  private JsonObject peek(Endpoint node, String queue, String query)
      throws IOException, InterruptedException {
    return call(
            node,
            "GET %s/messages?body_bytes=%d&%s".formatted(queue, Publishing.NUMBER_BYTES, query),
            Map.of())
        .getAsJsonObject();
  }

  /** How many messages each queue says that it has; -1 if its leader does not answer. */
  Map<String, Long> lengths(Endpoint node) throws IOException, InterruptedException {
    Map<String, Long> lengths = new TreeMap<>();
    for (JsonElement queue :
        call(
                node,
                "GET queues/" + vhost + "?enable_queue_totals=true&columns=name,messages,state",
                Map.of())
            .getAsJsonArray()) {
      JsonObject fields = queue.getAsJsonObject();
      lengths.put(
          fields.get("name").getAsString(),
          new JsonPrimitive("down").equals(fields.get("state"))
              ? -1
              : numberIn(fields, "messages"));
    }
    return lengths;
  }

  /** What the records tell of a message; null if the release has none. */
  @Nullable JsonObject findStories(Endpoint node, int message)
      throws IOException, InterruptedException {
    try {
      return call(
              node, "GET quorate/v1/messages?limit=100&vhost=" + vhost + "&id=" + message, Map.of())
          .getAsJsonObject();
    } catch (Attempt.RefusedException e) {
      if (String.valueOf(e.getMessage()).startsWith("404 ")) {
        return null;
      }
      throw e;
    }
  }

  /** Whether a broker has the queue, the exchange or the binding that an action names. */
  boolean has(Endpoint node, Action action) throws IOException, InterruptedException {
    boolean isExchange = action.target().startsWith(Action.EXCHANGE);
    try {
      if (!action.has("source")) {
        call(
            node,
            "GET %s/%s/%s?disable_stats=true"
                .formatted(isExchange ? "exchanges" : "queues", vhost, action.target()),
            Map.of());
        return true;
      }
      String request =
          "GET bindings/%s/e/%s/%s/%s"
              .formatted(vhost, action.text("source"), isExchange ? "e" : "q", action.target());
      return call(node, request, Map.of()).getAsJsonArray().asList().stream()
          .map(binding -> binding.getAsJsonObject().get("routing_key").getAsString())
          .anyMatch(action.text("key")::equals);
    } catch (Attempt.RefusedException e) {
      return false;
    }
  }

  private static long numberIn(JsonObject object, String field) {
    return object.has(field) && !object.get(field).isJsonNull()
        ? object.get(field).getAsLong()
        : -1;
  }

  private static String textIn(JsonElement object, String field) {
    return object.getAsJsonObject().get(field).getAsString();
  }

  private static int numberOf(JsonElement message) {
    return Publishing.numberOf(message.getAsJsonObject().get("payload").getAsString());
  }

  /** Sends a request, given as a method and a path below {@code /api/}. */
  private JsonElement call(Endpoint node, String request, Map<String, Object> body)
      throws IOException, InterruptedException {
    return callAs(GUEST, node, request, body);
  }

  /** The password of each user is the user's name. */
  private JsonElement callAs(String user, Endpoint node, String request, Map<String, Object> body)
      throws IOException, InterruptedException {
    byte[] login = (user + ":" + user).getBytes(StandardCharsets.UTF_8);
    String[] parts = request.split(" ", 2);
    HttpResponse<String> response =
        HTTP.send(
            HttpRequest.newBuilder(URI.create(node.api() + "/api/" + parts[1]))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                .header("Content-Type", "application/json")
                .timeout(Performer.ANSWER_LIMIT)
                .method(
                    parts[0],
                    body.isEmpty()
                        ? HttpRequest.BodyPublishers.noBody()
                        : HttpRequest.BodyPublishers.ofString(GSON.toJson(body)))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    return switch (response.statusCode() / 100) {
      case 2 -> JsonParser.parseString(response.body());
      case 4 -> throw new Attempt.RefusedException(response.statusCode() + " " + response.body());
      default -> throw new IOException(response.statusCode() + " " + response.body());
    };
  }
}
