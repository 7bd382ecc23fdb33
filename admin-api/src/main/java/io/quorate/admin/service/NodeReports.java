package io.quorate.admin.service;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.RefusedException.Reason;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * What only one node knows: its clients, its memory, its rates. A node replies to a request by name
 * with JSON, and every node can collect the replies of all. Thread-safe.
 */
public final class NodeReports {

  /**
   * A request to a node.
   *
   * @param name of the reporter
   * @param details empty without any
   */
  public record Request(String name, Map<String, String> details) {}

  /** Replies for this node, from the details of a request. */
  @FunctionalInterface
  public interface Reporter extends Function<Map<String, String>, CompletableFuture<JsonElement>> {}

  /** The report with the memory, the disk and the clients of a node. */
  public static final String NODE = "node";

  private final ClusterStatus status;
  private final Executor executor;

  public NodeReports(ClusterStatus status, Executor executor) {
    this.status = status;
    this.executor = executor;
  }

  /**
   * Sets what replies for this node.
   *
   * @param reporters by name
   */
  public void replyWith(Map<String, Reporter> reporters) {
    status.onAsked(
        request ->
            CompletableFuture.supplyAsync(() -> decode(request), executor)
                .thenCompose(json -> report(reporters, json))
                .thenApplyAsync(NodeReports::encode, executor));
  }

  private static CompletableFuture<JsonElement> report(
      Map<String, Reporter> reporters, JsonElement json) {
    JsonObject request = json.getAsJsonObject();
    Map<String, String> details = new TreeMap<>();
    request.getAsJsonObject("details").asMap().forEach((k, v) -> details.put(k, v.getAsString()));
    var reporter = reporters.get(request.get("name").getAsString());
    return reporter == null
        ? RefusedException.future(Reason.UNAVAILABLE, "this release has no such report")
        : reporter.apply(details);
  }

  /** The reply of one node; null if it does not reply in time. */
  public CompletableFuture<@Nullable JsonElement> of(int node, Request request, long timeoutMs) {
    if (!status.isReachable(node)) {
      return CompletableFuture.completedFuture(null);
    }
    return status
        .ask(node, encode(toJson(request)))
        .copy()
        .orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
        .thenApplyAsync(NodeReports::decode, executor)
        .handle((reply, failure) -> failure == null ? reply : null);
  }

  /** The replies of all nodes that reply in time, by node. */
  public CompletableFuture<Map<Integer, JsonElement>> all(Request request, long timeoutMs) {
    Map<Integer, CompletableFuture<@Nullable JsonElement>> replies = new TreeMap<>();
    status.nodes().forEach(node -> replies.put(node.id(), of(node.id(), request, timeoutMs)));
    return CompletableFuture.allOf(replies.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done -> {
              Map<Integer, JsonElement> found = new TreeMap<>();
              replies.forEach(
                  (node, reply) -> {
                    JsonElement json = reply.join();
                    if (json != null) {
                      found.put(node, json);
                    }
                  });
              return found;
            });
  }

  /** The nodes whose replies are missing. */
  List<Integer> nodesWithout(Map<Integer, JsonElement> replies) {
    return status.nodes().stream()
        .map(ClusterStatus.Node::id)
        .filter(node -> !replies.containsKey(node))
        .toList();
  }

  /** The items of all nodes that reply with arrays. */
  public CompletableFuture<List<JsonObject>> items(String name, long timeoutMs) {
    return all(new Request(name, Map.of()), timeoutMs)
        .thenApply(
            replies -> {
              List<JsonObject> items = new ArrayList<>();
              for (JsonElement reply : replies.values()) {
                ((JsonArray) reply).forEach(item -> items.add(item.getAsJsonObject()));
              }
              return items;
            });
  }

  private static JsonObject toJson(Request request) {
    JsonObject details = new JsonObject();
    request.details().forEach(details::addProperty);
    JsonObject json = new JsonObject();
    json.addProperty("name", request.name());
    json.add("details", details);
    return json;
  }

  // ---- packed, since descriptions of connections repeat themselves

  private static ByteString encode(JsonElement json) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (Writer out = new OutputStreamWriter(new GZIPOutputStream(bytes), StandardCharsets.UTF_8)) {
      out.write(json.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ByteString.copyFrom(bytes.toByteArray());
  }

  private static JsonElement decode(ByteString bytes) {
    try (InputStreamReader in =
        new InputStreamReader(new GZIPInputStream(bytes.newInput()), StandardCharsets.UTF_8)) {
      return JsonParser.parseReader(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
