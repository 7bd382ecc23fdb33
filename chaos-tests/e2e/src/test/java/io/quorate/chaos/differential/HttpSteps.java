package io.quorate.chaos.differential;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Adds requests to a case. In a path {@code VHOST} stands for the virtual host of the session, and
 * in a body an apostrophe stands for a double quote.
 */
record HttpSteps(Case current) {

  static final String JSON = "application/json";
  static final String FORM = "application/x-www-form-urlencoded";

  /** Their values belong to one broker, so only their types are compared. */
  private static final String OWN_VALUES =
      "(.*\\.)?(node|leader|members|online|memory|password_hash|ok|rate|protocols|idle_since"
          + "|message(s|_bytes)_(ram|paged_out))";

  /** They name nodes, or are sentences. */
  private static final String UNCOMPARED = "(.*\\.)?(cluster_state|reason|open_files)";

  /** A name of this case alone, often with characters that paths must escape. */
  String name(String suffix) {
    return current.name(suffix)
        + (current.isChosen(60)
            ? ""
            : current.oneOf(
                " a", "/a", "+", "%", "%2F", "?a=b", "#", ";a", "ä€😀", ":", ".", "~*", "&", "\\",
                "<b>"));
  }

  static String escape(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** A name as a value in a body. */
  static String quote(String name) {
    return "'" + name.replace("\\", "\\\\") + "'";
  }

  /** A field with one of its usual values or, less often, an odd one. An empty value omits it. */
  String field(String name, List<String> usual, String... odd) {
    String value =
        odd.length > 0 && current.isChosen(10) ? current.oneOf(odd) : current.pick(usual);
    return value.isEmpty() ? "" : "'" + name + "':" + value;
  }

  static String object(String... fields) {
    return List.of(fields).stream()
        .filter(field -> !field.isEmpty())
        .collect(Collectors.joining(",", "{", "}"));
  }

  void get(String path) {
    send("GET", path, JSON, "");
  }

  void delete(String path) {
    send("DELETE", path, JSON, "");
  }

  /** With one of the content types that tools give to JSON. */
  void send(String method, String path, String body) {
    String type =
        current.isChosen(70)
            ? JSON
            : current.oneOf(FORM, FORM + "; charset=utf-8", "text/plain", JSON + ";charset=UTF-8");
    send(method, path, type, body);
  }

  void send(String method, String path, String type, String body) {
    current.step(
        "%s %s %s%s".formatted(method, path, body, type.equals(JSON) ? "" : " as " + type),
        session -> ask(session, method, path, type, body));
  }

  /** Repeats a request until its reply has some values: RabbitMQ collects figures now and then. */
  void await(String path, Map<String, ?> values) {
    current.step(
        "GET " + path + " until " + new TreeMap<>(values),
        session -> {
          long end = System.nanoTime() + Session.PATIENCE.toNanos();
          while (true) {
            Map<String, String> reply = ask(session, "GET", path, JSON, "");
            if (values.keySet().stream()
                .allMatch(name -> String.valueOf(values.get(name)).equals(reply.get(name)))) {
              return reply;
            } else if (System.nanoTime() - end > 0) {
              throw new AssertionError("got " + reply);
            }
            Thread.sleep(500);
          }
        });
  }

  void deleteAfterwards(String path) {
    current.cleanUp(session -> ask(session, "DELETE", path, JSON, ""));
  }

  private static Map<String, String> ask(
      Session session, String method, String path, String type, String body) throws Exception {
    HttpResponse<String> reply =
        session.send(
            session
                .request("/api/" + path.replace("VHOST", session.vhost))
                .header("Content-Type", type)
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"'))));
    Map<String, String> fields = new TreeMap<>();
    if (!reply.body().isEmpty() && reply.statusCode() != 405 && reply.statusCode() < 500) {
      flatten("", JsonParser.parseString(reply.body()), fields);
    }
    // RabbitMQ's relative address can take a detour over parent paths, and has + for a blank.
    reply
        .headers()
        .firstValue("location")
        .ifPresent(
            value ->
                fields.put(
                    "location", value.replaceFirst(".*/([^/]*/)", "$1").replace("+", "%20")));
    fields.put(Case.OUTCOME, String.valueOf(reply.statusCode()));
    return fields;
  }

  /**
   * Nothing stands for null, or for an empty array or object: RabbitMQ uses them for each other.
   */
  private static void flatten(String path, JsonElement value, Map<String, String> fields) {
    String prefix = path.isEmpty() ? "" : path + ".";
    if (value.isJsonNull() || path.matches(UNCOMPARED)) {
      return;
    } else if (path.matches(OWN_VALUES)) {
      fields.put(
          path,
          value.isJsonArray()
              ? "array"
              : value.getAsJsonPrimitive().isNumber() ? "number" : "string");
    } else if (value instanceof JsonObject object) {
      object.asMap().forEach((name, field) -> flatten(prefix + name, field, fields));
    } else if (value.isJsonArray()) {
      List<JsonElement> items = value.getAsJsonArray().asList();
      for (int i = 0; i < items.size(); i++) {
        flatten(prefix + i, items.get(i), fields);
      }
    } else {
      boolean isNumber = value.getAsJsonPrimitive().isNumber();
      fields.put(
          path,
          isNumber
              ? value.getAsBigDecimal().stripTrailingZeros().toPlainString()
              : value.toString());
    }
  }
}
