package io.quorate.chaos.differential;

import static io.quorate.chaos.differential.HttpSteps.JSON;
import static io.quorate.chaos.differential.HttpSteps.escape;
import static io.quorate.chaos.differential.HttpSteps.object;
import static io.quorate.chaos.differential.HttpSteps.quote;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Requests to the HTTP API, with odd names, values and content types. */
final class HttpCases {

  private static final List<Kind> KINDS =
      List.of(
          new Kind("http-figures", 6, HttpCases::figures),
          new Kind("http-queues", 250, HttpCases::queues),
          new Kind("http-exchanges", 200, HttpCases::exchanges),
          new Kind("http-bindings", 200, HttpCases::bindings),
          new Kind("http-messages", 250, HttpCases::messages),
          new Kind("http-users", 200, HttpCases::users),
          new Kind("http-vhosts", 50, HttpCases::vhosts),
          new Kind("http-lists", 100, HttpCases::lists),
          new Kind("http-definitions", 100, HttpCases::definitions),
          new Kind("http-others", 150, HttpCases::others));

  static final Subject SUBJECT = new Subject("http-api.md", KINDS, HttpDifferences.ALL);

  /** RabbitMQ has the other fields only some seconds after a declaration. */
  private static final String DECLARED =
      "?columns=name,vhost,type,durable,auto_delete,exclusive,arguments";

  private static final String DURABLE = "{'durable':true}";
  private static final List<String> FLAG = List.of("true", "false", "'true'", "'false'");
  private static final List<String> MOSTLY_FALSE = List.of("", "", "false", "true");
  private static final List<String> PATTERN = List.of("'.*'", "''", "'^a\\\\.'", "'^(?!amq)'");

  private HttpCases() {}

  private static void queues(Case c) {
    HttpSteps http = new HttpSteps(c);
    String queue = "queues/VHOST/" + escape((c.isChosen(3) ? "amq." : "") + http.name("q"));
    http.deleteAfterwards(queue);
    for (int i = c.random.nextInt(2); i < 2; i++) {
      String body =
          object(
              http.field("durable", FLAG, "", "'yes'", "1", "null"),
              http.field("auto_delete", MOSTLY_FALSE, "'no'", "0"),
              http.field(
                  "arguments",
                  List.of(
                      "",
                      "{}",
                      "[]",
                      "{'x-max-length':5}",
                      "{'x-message-ttl':4294967295}",
                      "{'own':{'a':[1,'b',true,1.5]}}"),
                  "'x'",
                  "{'x-max-length':'5'}",
                  "{'x-max-length':-1}",
                  "{'x-queue-type':'none'}"),
              http.field("colour", List.of("", "", "'red'")));
      http.send(
          "PUT",
          queue,
          c.isChosen(5) ? c.oneOf("{", "5", "'a'", "[1]", "{'durable':true,}") : body);
      http.get(queue + DECLARED);
    }
    http.get(queue + "/bindings");
    http.delete(queue + "/contents");
    http.delete(queue + c.oneOf("", "?if-empty=true", "?if-unused=true", "/"));
    http.delete(queue);
  }

  private static void exchanges(Case c) {
    HttpSteps http = new HttpSteps(c);
    String name = c.isChosen(8) ? c.oneOf("amq.default", "amq.match", "amq.own") : http.name("x");
    String exchange = "exchanges/VHOST/" + escape(name);
    http.deleteAfterwards(exchange);
    for (int i = c.random.nextInt(2); i < 2; i++) {
      http.send(
          "PUT",
          exchange,
          object(
              http.field(
                  "type",
                  List.of("'direct'", "'topic'", "'fanout'", "'headers'", ""),
                  "'Topic'",
                  "''",
                  "5"),
              http.field("durable", FLAG, "", "'yes'"),
              http.field("auto_delete", MOSTLY_FALSE),
              http.field("internal", MOSTLY_FALSE, "'true'", "1"),
              http.field(
                  "arguments",
                  List.of("", "{}", "{'alternate-exchange':'a'}"),
                  "{'alternate-exchange':1}")));
      http.get(exchange + (name.startsWith("amq.") ? "?columns=name,type,durable" : ""));
    }
    http.delete(exchange + c.oneOf("", "?if-unused=true"));
    http.get(exchange + "?columns=name");
  }

  private static void bindings(Case c) {
    HttpSteps http = new HttpSteps(c);
    String source = escape(http.name("x"));
    String destination = escape(http.name("d"));
    boolean isQueue = c.isChosen(70);
    String end = (isQueue ? "queues/VHOST/" : "exchanges/VHOST/") + destination;
    for (String path : List.of("exchanges/VHOST/" + source, end)) {
      http.deleteAfterwards(path);
      if (c.isChosen(93)) {
        http.send("PUT", path, DURABLE);
      }
    }
    String from = c.isChosen(6) ? c.oneOf("", "amq.default") : source;
    String between = "bindings/VHOST/e/%s/%s/%s".formatted(from, isQueue ? "q" : "e", destination);
    String key = c.oneOf("", "a", "a.*.#", "a b", "a+b", "a/b", "~", "100%", "ä", "a_b-c");
    http.send(
        "POST",
        between,
        object(
            key.isEmpty() && c.isChosen(50) ? "" : "'routing_key':" + quote(key),
            http.field("arguments", List.of("", "{}", "[]"), "{'a':1}")));
    http.get(between);
    http.get("exchanges/VHOST/" + source + "/bindings/source");
    http.get(end + (isQueue ? "/bindings" : "/bindings/destination"));
    String named = key.isEmpty() ? "~" : escape(key).replace("*", "%2A");
    http.get(between + "/" + escape(named));
    http.delete("exchanges/VHOST/" + source + "?if-unused=true");
    http.delete(between + "/" + escape(named));
    http.get(between);
  }

  private static void messages(Case c) {
    HttpSteps http = new HttpSteps(c);
    String name = http.name("q");
    String queue = "queues/VHOST/" + escape(name);
    http.deleteAfterwards(queue);
    http.send("PUT", queue, DURABLE);
    for (int i = c.random.nextInt(3); i < 3; i++) {
      String properties =
          object(
              http.field("delivery_mode", List.of("", "1", "2"), "'2'"),
              http.field("content_type", List.of("", "'text/plain'")),
              http.field("timestamp", List.of("", "", "1234567890"), "'now'"),
              http.field("expiration", List.of("", "", "'600000'"), "600000", "'soon'"),
              http.field("user_id", List.of("", "", "'guest'"), "'other'"),
              http.field(
                  "headers", List.of("", "{}", "[]", "{'a':'ä','b':[1,true],'c':{'d':1.5}}")),
              http.field("colour", List.of("", "", "'red'")));
      String payload =
          c.isChosen(70)
              ? http.field(
                      "payload",
                      List.of("''", "'a=100% b&c'", "'ä\\n😀'", quote("x".repeat(2_000))),
                      "5")
                  + ",'payload_encoding':'string'"
              : http.field("payload", List.of("'YWJj'", "'/w=='", "'YWJj\\nYWJj\\n'"), "'?'")
                  + ",'payload_encoding':'base64'";
      http.send(
          "POST",
          "exchanges/VHOST/%s/publish"
              .formatted(c.isChosen(5) ? "missing" : c.oneOf("", "amq.default")),
          object(
              http.field("properties", List.of(properties), ""),
              http.field("routing_key", List.of(quote(name)), "'nowhere'"),
              payload));
    }
    for (int i = 0; i < 2; i++) {
      http.send(
          "POST",
          (c.isChosen(3) ? queue + "missing" : queue) + "/get",
          object(
              http.field("count", List.of("1", "2", "'5'"), "0", "-1"),
              http.field(
                  "ackmode",
                  List.of(
                      "'ack_requeue_false'",
                      "'reject_requeue_false'",
                      "'ack_requeue_true'",
                      "'reject_requeue_true'"),
                  "'never'"),
              http.field("encoding", List.of("'auto'", "'base64'"), "'hex'"),
              http.field("truncate", List.of("", "", "50000"), "2", "'0'")));
    }
    http.delete(queue + "?if-empty=true");
  }

  private static void users(Case c) {
    HttpSteps http = new HttpSteps(c);
    String name = escape(http.name("u"));
    http.deleteAfterwards("users/" + name);
    for (int i = c.random.nextInt(2); i < 2 && c.isChosen(95); i++) {
      http.send(
          "PUT",
          "users/" + name,
          object(
              http.field(
                  "tags",
                  List.of("''", "'management'", "'management, own'", "['monitoring']", "[]"),
                  ""),
              c.isChosen(10)
                  ? http.field("password", List.of("'pw=50%'", "'ä ö'"), "5")
                  : http.field(
                      "password_hash",
                      List.of("''", "'c2FsdGnY4LsngUqZlufTSymP5j6WXHMEX4lb2GKVRSTDbO+5'"),
                      "'?'")));
    }
    String in = (c.isChosen(5) ? "missing/" : "VHOST/") + name;
    String limit = "user-limits/" + name + c.oneOf("/max-channels", "/max-connections", "/max-fun");
    for (int i = 0; i < 6; i++) {
      switch (c.random.nextInt(7)) {
        case 0 ->
            http.send(
                "PUT",
                "permissions/" + in,
                object(
                    http.field("configure", PATTERN),
                    http.field("write", PATTERN, ""),
                    http.field("read", PATTERN, "'('")));
        case 1 ->
            http.send(
                "PUT",
                "topic-permissions/" + in,
                object(
                    "'exchange':'amq.topic'",
                    http.field("write", PATTERN, ""),
                    http.field("read", PATTERN, "'('")));
        case 2 ->
            http.send(
                "PUT",
                limit,
                object(http.field("value", List.of("0", "5", "4294967296"), "", "1.5", "'5'")));
        case 3 -> http.delete(c.oneOf("permissions/" + in, "topic-permissions/" + in, limit));
        case 4 -> http.get(c.oneOf("permissions/", "topic-permissions/") + in);
        case 5 -> http.get("users/" + name + c.oneOf("", "/permissions", "/topic-permissions"));
        default -> http.get("user-limits/" + name);
      }
    }
    http.delete("users/" + name);
  }

  private static void vhosts(Case c) {
    HttpSteps http = new HttpSteps(c);
    String name = escape(http.name("v"));
    String vhost = "vhosts/" + name;
    http.deleteAfterwards(vhost + "/deletion/protection");
    http.deleteAfterwards(vhost);
    String limit = "vhost-limits/" + name + c.oneOf("/max-queues", "/max-connections", "/max-fun");
    for (int i = 0; i < 8; i++) {
      switch (i == 0 && c.isChosen(90) ? 0 : c.random.nextInt(6)) {
        case 0 -> {
          http.send(
              "PUT",
              vhost,
              object(
                  http.field("description", List.of("", "'ä'")),
                  http.field("tags", List.of("", "'a, b'", "['a']")),
                  http.field("default_queue_type", List.of("", "'quorum'", "'classic'"))));
          http.get(
              vhost + "?columns=name,description,tags,default_queue_type,protected_from_deletion");
        }
        case 1 ->
            http.send(c.oneOf("POST", "POST", "DELETE"), vhost + "/deletion/protection", JSON, "");
        case 2 ->
            http.send("PUT", limit, object(http.field("value", List.of("0", "5"), "", "'x'")));
        case 3 ->
            http.get(c.oneOf("vhost-limits/" + name, vhost + "/permissions", "queues/" + name));
        case 4 -> http.delete(limit);
        default -> http.delete(vhost);
      }
    }
  }

  private static void lists(Case c) {
    HttpSteps http = new HttpSteps(c);
    for (String suffix : List.of("b", "A", "c").subList(0, c.random.nextInt(4))) {
      http.deleteAfterwards("queues/VHOST/" + c.name(suffix));
      http.send("PUT", "queues/VHOST/" + c.name(suffix), DURABLE);
    }
    for (int i = 0; i < 4; i++) {
      http.get(
          "queues/VHOST?columns=name,durable"
              + c.oneOf(
                  "",
                  "&page=1",
                  "&page=1",
                  "&page=1&page_size=2",
                  "&page=2&page_size=2",
                  "&page=0",
                  "&page=1&page_size=501")
              + c.oneOf(
                  "", "", "&name=.a", "&name=%5Bab%5D$&use_regex=true", "&name=&use_regex=false")
              + c.oneOf(
                  "",
                  "&sort=name",
                  "&sort=name&sort_reverse=true",
                  "&lengths_age=60",
                  "&disable_stats=true"));
    }
  }

  private static void definitions(Case c) {
    HttpSteps http = new HttpSteps(c);
    String queue = http.name("q");
    String exchange = http.name("x");
    http.deleteAfterwards("queues/VHOST/" + escape(queue));
    http.deleteAfterwards("exchanges/VHOST/" + escape(exchange));
    String common = "'durable':true,'auto_delete':false";
    String arguments =
        http.field("arguments", List.of("{}", "[]", "{'x-queue-type':'classic','x-max-length':3}"));
    String file =
        object(
            http.field("rabbit_version", List.of("", "'3.8.9'")),
            http.field("policies", List.of("", "[]")),
            "'queues':[" + object("'name':" + quote(queue), common, arguments) + "]",
            "'exchanges':["
                + object(
                    "'name':" + quote(exchange),
                    common,
                    http.field("type", List.of("'topic'"), "'none'"),
                    "'arguments':{}")
                + "]",
            "'bindings':["
                + object(
                    "'source':" + quote(exchange),
                    "'destination':" + quote(queue),
                    "'destination_type':'queue','routing_key':'#','arguments':{}")
                + "]");
    String saved =
        c.oneOf(file, file, file.replace(",", ",\r\n\t"), file + "\n", file.replace("}]", "},]"));
    if (c.isChosen(50)) {
      http.send("POST", "definitions/VHOST", c.isChosen(85) ? JSON : HttpSteps.FORM, saved);
    } else {
      http.send(
          "POST",
          "definitions/VHOST",
          "multipart/form-data; boundary=" + c.oneOf("--b", "\"--b\""),
          "----b\r\nContent-Disposition: form-data; name='%s'%s\r\n\r\n%s\r\n----b--\r\n"
              .formatted(
                  c.isChosen(90) ? "file" : "other", c.oneOf("", "; filename='a.json'"), saved));
    }
    http.get("exchanges/VHOST/" + escape(exchange) + "/bindings/source");
  }

  private static void others(Case c) {
    HttpSteps http = new HttpSteps(c);
    String parameter = "global-parameters/" + c.name("p");
    switch (c.random.nextInt(8)) {
      case 0 -> {
        http.deleteAfterwards(parameter);
        http.send("PUT", parameter, "{'value':1}");
        http.get(parameter);
      }
      case 1 ->
          http.send(
              "PUT",
              "feature-flags/%s/enable"
                  .formatted(c.oneOf("stream_queue", "khepri_db", "quorum_queue", "none")),
              "{}");
      case 2 ->
          http.get(
              c.oneOf(
                      "nodes",
                      "connections",
                      "channels",
                      "consumers",
                      "users",
                      "vhosts",
                      "policies",
                      "exchanges/VHOST")
                  + "/missing");
      case 3 ->
          http.delete(
              c.oneOf(
                      "connections",
                      "connections/username",
                      "users",
                      "vhosts",
                      "policies/VHOST",
                      "overview")
                  + "/missing");
      case 4 ->
          http.send(c.oneOf("POST", "PUT", "PATCH"), c.oneOf("overview", "queues", "whoami"), "{}");
      case 5 ->
          http.get(
              c.oneOf(
                  "whoami",
                  "aliveness-test/VHOST",
                  "auth/hash_password/a",
                  "parameters/none",
                  "consumers/VHOST"));
      default ->
          http.get(
              "health/checks/"
                  + c.oneOf(
                      "alarms",
                      "local-alarms",
                      "is-in-service",
                      "ready-to-serve-clients",
                      "port-listener/1",
                      "protocol-listener/stomp",
                      "protocol-listener/amqp,http",
                      "certificate-expiration/1/days",
                      "metadata-store/initialized",
                      "quorum-queues-without-elected-leaders/vhost/VHOST"));
    }
  }

  /** In a virtual host of its own, since its counts are compared. */
  private static void figures(Case c) {
    HttpSteps http = new HttpSteps(c);
    String vhost = c.name("v");
    String queue = "queues/" + vhost + "/q";
    String exchange = "exchanges/" + vhost + "/amq.fanout";
    http.deleteAfterwards("vhosts/" + vhost);
    http.send("PUT", "vhosts/" + vhost, "{}");
    http.send("PUT", queue, DURABLE);
    http.send("POST", "bindings/" + vhost + "/e/amq.fanout/q/q", "{}");
    int published = 3 + c.random.nextInt(3);
    for (int i = 0; i < published; i++) {
      http.send(
          "POST",
          exchange + "/publish",
          "{'routing_key':'','payload':'abc','payload_encoding':'string','properties':{'delivery_mode':2}}");
    }
    int got = 1 + c.random.nextInt(2);
    http.send(
        "POST",
        queue + "/get",
        "{'count':%d,'ackmode':'reject_requeue_false','encoding':'auto'}".formatted(got));
    // One field of each of RabbitMQ's tables, which it fills at different times.
    int left = published - got;
    Map<String, Integer> settled =
        new HashMap<>(
            Map.of(
                "messages",
                left,
                "messages_ready",
                left,
                "message_stats.publish",
                published,
                "message_stats.get",
                got));
    settled.put("messages_persistent", left);
    settled.put("message_bytes_unacknowledged", 0);
    http.await(queue, Map.copyOf(settled));
    settled.keySet().removeAll(List.of("messages_persistent", "message_bytes_unacknowledged"));
    settled.put("message_stats.confirm", published);
    http.await("vhosts/" + vhost, settled);
    http.await(
        exchange,
        Map.of("message_stats.publish_in", published, "message_stats.publish_out", published));
  }
}
