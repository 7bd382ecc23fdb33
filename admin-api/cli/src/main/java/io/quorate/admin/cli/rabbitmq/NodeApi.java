package io.quorate.admin.cli.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.quorate.admin.Credentials;
import io.quorate.admin.Incomplete;
import io.quorate.admin.OperatorKey;
import io.quorate.raftqueue.tls.ClientTls;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Calls the HTTP API of the node on this machine as its operator. */
final class NodeApi {

  /**
   * @param missing the nodes and shards whose part it lacks; null if it is whole
   */
  record Response(int status, JsonElement body, @Nullable String missing) {
    /** A field of an error; empty without it. */
    String text(String field) {
      return body instanceof JsonObject error && error.has(field)
          ? error.get(field).getAsString()
          : "";
    }

    /** The body of a success. */
    JsonElement require() {
      if (status >= 300) {
        throw new CommandFailure(
            status == 503 ? CommandFailure.UNAVAILABLE : CommandFailure.REFUSED,
            text("reason").isEmpty() ? "the node replied with status " + status : text("reason"));
      }
      return body;
    }
  }

  private final String address;
  private final OperatorKey key;
  private final int timeoutMs;
  private final Consumer<String> warnings;
  private @Nullable String missing;

  /**
   * @param address of the console, without a slash at its end; empty if no node runs
   */
  NodeApi(String address, Path keyFile, int timeoutMs, Consumer<String> warnings) {
    if (address.isEmpty()) {
      throw new CommandFailure(
          CommandFailure.UNAVAILABLE,
          "no running node was found; run this as root or as the node's user,"
              + " and set QUORATE_DATA_DIR to the node's data directory");
    }
    try {
      this.key = OperatorKey.read(keyFile);
    } catch (IOException e) {
      throw new CommandFailure(
          CommandFailure.UNAVAILABLE,
          "cannot read " + keyFile + "; run this as root or as the node's user");
    }
    this.address = address;
    this.timeoutMs = timeoutMs;
    this.warnings = warnings;
  }

  /**
   * Appends names to a path. A server would drop an empty name or dots, and so act on something
   * else.
   */
  static String path(String start, String... names) {
    StringBuilder path = new StringBuilder(start);
    for (String name : names) {
      if (name.matches("\\.{0,2}")) {
        throw CommandFailure.usage("expected a name, got '" + name + "'");
      }
      path.append('/').append(URLEncoder.encode(name, UTF_8).replace("+", "%20"));
    }
    return path.toString();
  }

  JsonObject get(String path) {
    return send("GET", path, null).require().getAsJsonObject();
  }

  /** A command can print what it has got. {@link #requireWholeLists} then ends it. */
  List<JsonObject> list(String path) {
    Response reply = send("GET", path, null);
    if (reply.missing() != null) {
      missing = reply.missing();
    }
    return reply.require().getAsJsonArray().asList().stream()
        .map(JsonElement::getAsJsonObject)
        .toList();
  }

  void requireWholeLists() {
    if (missing != null) {
      throw new CommandFailure(CommandFailure.UNAVAILABLE, Incomplete.describe(missing));
    }
  }

  boolean exists(String path) {
    return isFound(send("GET", path, null));
  }

  void put(String path, Map<String, ?> body) {
    send("PUT", path, body).require();
  }

  /** Returns false, and changes nothing, if the name is taken. */
  boolean create(String path, Map<String, ?> body) {
    Response response =
        exchange(Map.of("Authorization", operator(), "If-None-Match", "*"), "PUT", path, body);
    if (response.status() == 412) {
      return false;
    }
    response.require();
    return true;
  }

  /** Returns whether there was something to delete. */
  boolean delete(String path) {
    return isFound(send("DELETE", path, null));
  }

  private static boolean isFound(Response response) {
    if (response.status() == 404) {
      return false;
    }
    response.require();
    return true;
  }

  Response send(String method, String path, @Nullable Map<String, ?> body) {
    return sendAs(operator(), method, path, body);
  }

  private String operator() {
    return Credentials.OPERATOR + key.token(System.currentTimeMillis());
  }

  Response sendAs(String authorization, String method, String path, @Nullable Map<String, ?> body) {
    return exchange(Map.of("Authorization", authorization), method, path, body);
  }

  private Response exchange(
      Map<String, String> headers, String method, String path, @Nullable Map<String, ?> body) {
    try {
      HttpURLConnection http = open(path);
      http.setRequestMethod(method);
      headers.forEach(http::setRequestProperty);
      if (body != null) {
        http.setRequestProperty("Content-Type", "application/json");
        http.setDoOutput(true);
        http.getOutputStream()
            .write(new GsonBuilder().serializeNulls().create().toJson(body).getBytes(UTF_8));
      }
      return read(http);
    } catch (SocketTimeoutException e) {
      throw new CommandFailure(
          CommandFailure.TIMEOUT, "the node did not reply in time; a change may still take effect");
    } catch (IOException | GeneralSecurityException | JsonParseException e) {
      throw new CommandFailure(
          CommandFailure.UNAVAILABLE,
          "no reply from the node at " + address + ": " + e.getMessage());
    }
  }

  private HttpURLConnection open(String path) throws IOException, GeneralSecurityException {
    var http =
        (HttpURLConnection)
            URI.create(address + "/api/" + path).toURL().openConnection(Proxy.NO_PROXY);
    if (http instanceof HttpsURLConnection https) {
      // The address is one that the node has bound on this machine, and its certificate names
      // another.
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {ClientTls.trustOnThisMachine(null)}, null);
      https.setSSLSocketFactory(context.getSocketFactory());
    }
    http.setInstanceFollowRedirects(false);
    http.setConnectTimeout(timeoutMs);
    http.setReadTimeout(timeoutMs);
    return http;
  }

  private Response read(HttpURLConnection http) throws IOException {
    int status = http.getResponseCode();
    String warning = http.getHeaderField("Quorate-Warnings");
    if (warning != null) {
      warnings.accept(warning.replaceFirst("^\\d+; ", ""));
    }
    try (InputStream in = status < 400 ? http.getInputStream() : http.getErrorStream()) {
      return new Response(
          status,
          in == null ? JsonNull.INSTANCE : JsonParser.parseReader(new InputStreamReader(in, UTF_8)),
          http.getHeaderField(Incomplete.HEADER));
    }
  }
}
