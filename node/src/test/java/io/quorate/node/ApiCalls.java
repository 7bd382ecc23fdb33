package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the HTTP API of a node.
 *
 * @param address ends with {@code /api/}
 * @param login such as {@code guest:guest}
 */
record ApiCalls(String address, String login) {

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  /** For {@code password_hash}. A {@code password} costs a slow hash, and another at the login. */
  static String quickHash(String password) {
    PasswordHash hash = PasswordHash.ofRandom(password);
    return Base64.getEncoder().encodeToString(hash.salt().concat(hash.hash()).toByteArray());
  }

  HttpResponse<String> send(String method, String path, String type, byte[] body) throws Exception {
    return HTTP.send(
        request(method, path, type, body).build(), HttpResponse.BodyHandlers.ofString());
  }

  /** As {@link #send(String, String, String)}, with the header {@code If-None-Match}. */
  CompletableFuture<HttpResponse<String>> sendIfNoneMatch(
      String value, String method, String path, String json) {
    byte[] body = json.replace('\'', '"').getBytes(UTF_8);
    return HTTP.sendAsync(
        request(method, path, "application/json", body).header("If-None-Match", value).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String method, String path, String type, byte[] body) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(address + path))
            .header("content-type", type)
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    if (!login.isEmpty()) {
      request.header(
          "authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }
    return request;
  }

  /** In {@code json} an apostrophe stands for a double quote. */
  HttpResponse<String> send(String method, String path, String json) throws Exception {
    return send(method, path, "application/json", json.replace('\'', '"').getBytes(UTF_8));
  }

  int status(String method, String path) throws Exception {
    return send(method, path, "").statusCode();
  }

  /** Returns the body of a reply that must be a success. */
  String succeed(String method, String path, String json) throws Exception {
    HttpResponse<String> reply = send(method, path, json);
    assertThat(reply.statusCode()).as("%s %s: %s", method, path, reply.body()).isLessThan(300);
    return reply.body();
  }

  JsonObject get(String path) throws Exception {
    return JsonParser.parseString(succeed("GET", path, "")).getAsJsonObject();
  }

  /** False also while the queue at this path has no leader, and therefore no count. */
  boolean isEmpty(String path) throws Exception {
    JsonObject queue = get(path);
    return queue.has("messages") && queue.get("messages").getAsLong() == 0;
  }
}
