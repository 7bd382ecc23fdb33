package io.quorate.admin.http;

import io.quorate.admin.service.Right;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * One line of the table of endpoints.
 *
 * @param path below {@code /api}. The virtual host that {@code :vhost} names has to exist, and the
 *     user to have rights in it
 * @param summary for openapi.json
 * @param query parameters of the URL, such as {@code "page integer"}; actions do not see others
 * @param body fields of the request, such as {@code "durable boolean?"}; a question mark: optional
 * @param replies by status, without errors
 */
record Endpoint(
    HttpMethod method,
    String path,
    Right right,
    String summary,
    List<String> query,
    List<String> body,
    Map<Integer, Schema> replies,
    Action action) {

  /** Handles a call. It can throw what its future would fail with. */
  @FunctionalInterface
  interface Action {
    CompletableFuture<Reply> run(Call call);
  }

  /**
   * The fields of a reply.
   *
   * @param name of the schema in openapi.json; empty for a reply without a body
   * @param isList whether the reply is an array of such objects
   * @param fields as in {@code body}; types are those of JSON schema, and {@code rate}
   */
  record Schema(String name, boolean isList, List<String> fields) {

    static final Schema NONE = new Schema("", false, List.of());

    static Schema of(String name, String... fields) {
      return new Schema(name, false, List.of(fields));
    }

    Schema list() {
      return new Schema(name, true, fields);
    }
  }

  /** Whether it can change something. The audit log has such calls. */
  boolean isChange() {
    return !method.equals(HttpMethod.GET) && !path.endsWith("/transform");
  }

  boolean hasParameter(String name) {
    return query.stream().anyMatch(parameter -> parameter.startsWith(name + " "));
  }

  /** Whether it takes or returns a file, which can be large and take minutes. */
  boolean isFile() {
    return path.startsWith("/definitions");
  }

  boolean isOfVhost() {
    return path.contains(":vhost");
  }
}
