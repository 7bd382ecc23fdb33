package io.quorate.admin.http;

import io.quorate.admin.Json;
import io.quorate.admin.service.Operation;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A method and a path, with what docs/openapi.json says about them. {@link Routes} makes them.
 *
 * @param path below {@code /api}. The virtual host that {@code :vhost} names has to exist, and the
 *     user to have rights in it
 * @param summary for openapi.json
 * @param query parameters of the URL, such as {@code "page integer"}; {@link Input} judges others
 * @param body fields of the request, such as {@code "durable boolean?"}; a question mark: optional
 * @param canCreateOnly whether it honours {@link #IF_NONE_MATCH}
 * @param replies by status, without errors
 */
record Endpoint(
    HttpMethod method,
    String path,
    Operation operation,
    String summary,
    List<String> query,
    List<String> body,
    boolean canCreateOnly,
    Map<Integer, Schema> replies,
    Action action) {

  /** With this header and the value {@code *}, a PUT creates and never replaces. */
  static final String IF_NONE_MATCH = "If-None-Match";

  /** Handles a call. It can throw what its future would fail with. */
  @FunctionalInterface
  interface Action {
    CompletableFuture<Reply> run(Call call);
  }

  /**
   * The body of a reply.
   *
   * @param name in openapi.json; empty for a reply without a body
   * @param isList whether the reply is an array of such objects
   * @param type the message or the record that is sent; null for a file
   * @param fields those of a file, as in {@code body}; else the names of those that are sent, or
   *     none for all
   */
  record Schema(String name, boolean isList, @Nullable Class<?> type, List<String> fields) {

    static final Schema NONE = new Schema("", false, null, List.of());

    /** A JSON string. */
    static final Schema TEXT = new Schema("Text", false, null, List.of());

    /** The record {@code QueueView} is the schema {@code Queue}. */
    static Schema of(Class<?> type) {
      return new Schema(type.getSimpleName().replace("View", ""), false, type, List.of());
    }

    /** The fields that an object or an item can have. */
    List<String> fieldNames() {
      if (type == null) {
        return names(fields);
      }
      return fields.isEmpty() ? Json.names(type) : fields;
    }

    Schema list() {
      return new Schema(name, true, type, fields);
    }
  }

  /** Its name in the audit log. */
  String name() {
    return method + " " + path;
  }

  /** Whether no other broker has this route, so that no tool of one can call it. */
  boolean isOwn() {
    return path.startsWith("/quorate/") || path.startsWith("/migration");
  }

  boolean isChange() {
    return !method.equals(HttpMethod.GET);
  }

  /** Whether the body is a file of definitions. */
  boolean takesFile() {
    return operation.cost() == Operation.Cost.FILE;
  }

  /** Such as {@code queue} for {@code /queues/:vhost/:queue/contents}; empty without one. */
  String lastNamedPart() {
    int colon = path.lastIndexOf(':');
    return colon < 0 ? "" : path.substring(colon + 1).split("/", 2)[0];
  }

  List<String> fieldNames() {
    return names(body);
  }

  List<String> parameterNames() {
    return names(query);
  }

  /** The fields with which a GET of the same path replies, if this is a PUT. */
  Set<String> fieldsShown(List<Endpoint> all) {
    if (!method.equals(HttpMethod.PUT)) {
      return Set.of();
    }
    String shape = shape();
    return all.stream()
        .filter(other -> !other.isChange() && other.shape().equals(shape))
        .flatMap(other -> other.replies.values().stream())
        .flatMap(reply -> reply.type() == null ? Stream.empty() : Json.namesOf(reply.type()))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Two routes can have different names for the same part of a path. */
  private String shape() {
    return path.replaceAll(":\\w+", ":");
  }

  private static List<String> names(List<String> declared) {
    return declared.stream().map(one -> one.substring(0, one.indexOf(' '))).toList();
  }

  boolean isOfVhost() {
    return path.contains(":vhost");
  }

  /** RabbitMQ has another status for it where permissions are set. */
  HttpError missingVhost() {
    return method.equals(HttpMethod.PUT) && path.contains("permissions/")
        ? HttpError.badRequest("vhost_or_user_not_found")
        : HttpError.notFound("vhost_not_found");
  }
}
