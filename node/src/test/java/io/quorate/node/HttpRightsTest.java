package io.quorate.node;

import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import java.io.BufferedReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every endpoint of docs/openapi.json, which is made from the table of endpoints: with each
 * missing right, and with the rights that it needs.
 */
@Tag("logins")
@Timeout(180)
class HttpRightsTest {

  /** An endpoint as the page has it. */
  private record Operation(String method, String path, JsonObject json) {

    String tag() {
      return json.get("x-tag").getAsString();
    }

    boolean isOpen() {
      return tag().equals("open");
    }

    boolean isOfVhost() {
      return path.contains("{vhost}");
    }

    boolean isOfConnection() {
      return path.endsWith("{connection}");
    }

    boolean isChange() {
      return !method.equals("GET");
    }

    /** For a path such as {@code queues/%2F/thing}. */
    String url() {
      return path.replace("super-streams/{vhost}/{name}", "super-streams/{vhost}/parts")
          .replace("{queue}/tracking", "log/tracking")
          .replace("streams/{vhost}/{queue}", "streams/{vhost}/log")
          .replace("{vhost}", "%2F")
          .replace("{kind}", "q")
          .replace("{port}", "5672")
          .replace("{protocol}", "amqp")
          .replace("{within}/{unit}", "1/weeks")
          .replace("{node}", "rabbit@localhost")
          .replace("{component}", "operator_policy")
          .replace("{parameter}", "cluster_name")
          .replaceAll("\\{\\w+}", "thing")
          .substring(1);
    }

    @Override
    public String toString() {
      return method + " " + path;
    }
  }

  private static final JsonObject PAGE = read();

  /** The tags that have the rights of each tag, the lowest first. */
  private static final Map<String, List<String>> SUFFICIENT =
      Map.of(
          "management", List.of("management", "policymaker", "monitoring", "administrator"),
          "policymaker", List.of("policymaker", "administrator"),
          "monitoring", List.of("monitoring", "administrator"),
          "administrator", List.of("administrator"));

  private static final List<String> TAGS =
      List.of("", "management", "policymaker", "monitoring", "administrator");

  private static final List<String> PERMISSIONS = List.of("configure", "write", "read");

  /** What AMQP needs for the same. Other endpoints need no permission, only the virtual host. */
  private static final Map<String, List<String>> NEEDED =
      Map.ofEntries(
          Map.entry("PUT /queues/{vhost}/{queue}", List.of("configure")),
          Map.entry("DELETE /queues/{vhost}/{queue}", List.of("configure")),
          Map.entry("DELETE /queues/{vhost}/{queue}/contents", List.of("read")),
          Map.entry("GET /quorate/v1/queues/{vhost}/{queue}/purge-plan", List.of("read")),
          Map.entry("GET /quorate/v1/queues/{vhost}/{queue}/deletion-plan", List.of("configure")),
          Map.entry(
              "GET /quorate/v1/exchanges/{vhost}/{exchange}/deletion-plan", List.of("configure")),
          Map.entry("POST /queues/{vhost}/{queue}/get", List.of("read")),
          Map.entry("GET /quorate/v1/queues/{vhost}/{queue}/messages", List.of("read")),
          Map.entry("GET /quorate/v1/queues/{vhost}/{queue}/tenants", List.of("read")),
          Map.entry("POST /quorate/v1/queues/{vhost}/{queue}/cancel-delayed", List.of("read")),
          Map.entry("POST /quorate/v1/queues/{vhost}/{queue}/change", List.of("configure")),
          Map.entry("PUT /queues/{vhost}/{queue}/pause", List.of("configure")),
          Map.entry("PUT /queues/{vhost}/{queue}/resume", List.of("configure")),
          Map.entry("POST /quorate/v1/queues/{vhost}/{queue}/messages/delete", List.of("read")),
          Map.entry("POST /quorate/v1/queues/{vhost}/{queue}/messages/retry", List.of("read")),
          Map.entry(
              "POST /quorate/v1/queues/{vhost}/{queue}/messages/move", List.of("read", "write")),
          Map.entry("PUT /stream/super-streams/{vhost}/{name}", PERMISSIONS),
          Map.entry("DELETE /stream/super-streams/{vhost}/{name}", PERMISSIONS),
          Map.entry("PUT /exchanges/{vhost}/{exchange}", List.of("configure")),
          Map.entry("DELETE /exchanges/{vhost}/{exchange}", List.of("configure")),
          Map.entry("POST /exchanges/{vhost}/{exchange}/publish", List.of("write")),
          Map.entry(
              "POST /bindings/{vhost}/e/{source}/{kind}/{destination}", List.of("write", "read")),
          Map.entry(
              "DELETE /bindings/{vhost}/e/{source}/{kind}/{destination}/{key}",
              List.of("write", "read")));

  private static final String PARTITIONS = "{\"partitions\":1}";

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private static JsonObject read() {
    try {
      return JsonParser.parseString(Files.readString(Path.of("../docs/openapi.json")))
          .getAsJsonObject();
    } catch (java.io.IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    for (String tag : TAGS) {
      create(user(tag), tag, null);
      create(user(tag) + "-here", tag, "");
    }
    for (String tag : List.of("management", "administrator")) {
      for (String permission : PERMISSIONS) {
        create(tag + "-without-" + permission, tag, permission);
      }
    }
  }

  /**
   * Creates a user, whose password is its name.
   *
   * @param missing the permission that it lacks in the virtual host; null if it lacks all
   */
  private static void create(String name, String tag, @Nullable String missing) throws Exception {
    succeed(
        "PUT",
        "users/" + name,
        "{\"password_hash\":\"%s\",\"tags\":\"%s\"}",
        ApiCalls.quickHash(name),
        tag);
    if (missing != null) {
      JsonObject permissions = new JsonObject();
      PERMISSIONS.forEach(one -> permissions.addProperty(one, one.equals(missing) ? "^$" : ".*"));
      succeed("PUT", "permissions/%2F/" + name, permissions.toString());
    }
  }

  private static String user(String tag) {
    return tag.isEmpty() ? "none" : tag;
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static List<Operation> operations() {
    List<Operation> all = new ArrayList<>();
    PAGE.getAsJsonObject("paths")
        .asMap()
        .forEach(
            (path, methods) ->
                ((JsonObject) methods)
                    .asMap()
                    .forEach(
                        (method, json) ->
                            all.add(
                                new Operation(
                                    method.toUpperCase(Locale.ROOT), path, (JsonObject) json))));
    return all;
  }

  @Test
  void everyEndpointRefusesCallersWithoutItsTag() throws Exception {
    String before = succeed("GET", "users", "") + succeed("GET", "vhosts?disable_stats=true", "");
    Set<String> methods = new HashSet<>();
    for (Operation operation : operations()) {
      if (operation.isOpen()) {
        assertThat(call(operation, "").statusCode()).as("%s", operation).isNotEqualTo(401);
        continue;
      }
      assertThat(call(operation, "").statusCode())
          .as("%s without a login", operation)
          .isEqualTo(401);
      if (methods.add(operation.method())) { // a refusal takes a second
        assertThat(call(operation, "monitoring:wrong").statusCode())
            .as("%s with a wrong password", operation)
            .isEqualTo(401);
      }
      for (String tag : TAGS) {
        if (!SUFFICIENT.get(operation.tag()).contains(tag)) {
          assertThat(call(operation, user(tag) + "-here").statusCode())
              .as("%s with the tag '%s'", operation, tag)
              .isEqualTo(401);
        }
      }
    }
    assertThat(succeed("GET", "users", "") + succeed("GET", "vhosts?disable_stats=true", ""))
        .isEqualTo(before);
  }

  /** Administrators see all virtual hosts. To use them, they need permissions as in AMQP. */
  @Test
  void endpointsOfAVirtualHostRefuseUsersWithoutPermissionsInIt() throws Exception {
    createThings();
    for (Operation operation : operations()) {
      if (operation.isOfVhost() && SUFFICIENT.getOrDefault(operation.tag(), List.of()).size() > 1) {
        String lowest = SUFFICIENT.get(operation.tag()).get(0);
        for (String tag :
            NEEDED.containsKey(operation.toString())
                ? List.of(lowest, "monitoring", "administrator")
                : List.of(lowest)) {
          assertThat(call(operation, tag).statusCode())
              .as("%s with the tag '%s'", operation, tag)
              .isEqualTo(401);
        }
      }
    }
    deleteThings();
  }

  @Test
  void queuesExchangesAndBindingsNeedThePermissionsOfAmqp() throws Exception {
    int refused = 0;
    for (Operation operation : operations()) {
      if (operation.isOfVhost() && operation.tag().equals("management")) {
        List<String> needed = NEEDED.getOrDefault(operation.toString(), List.of());
        // A user closes its own connections: that needs no permission for a queue.
        assertThat(operation.isChange() && needed.isEmpty() && !operation.isOfConnection())
            .as("%s needs no permission", operation)
            .isFalse();
        for (String tag : List.of("management", "administrator")) {
          for (String permission : PERMISSIONS) {
            if (operation.isChange()) {
              createThings();
            }
            String user = tag + "-without-" + permission;
            int status = call(operation, user).statusCode();
            assertThat(status == 401)
                .as("%s by %s: %d", operation, user, status)
                .isEqualTo(needed.contains(permission));
            refused += status == 401 ? 1 : 0;
          }
        }
      }
    }
    assertThat(refused).isEqualTo(2 * NEEDED.values().stream().mapToInt(List::size).sum());
    deleteThings();
  }

  /** Such a node cannot know whether the other nodes have deleted the caller. */
  @Test
  void aNodeWithoutAMajorityShowsNoSecretAndChangesNothing(@TempDir Path pair) throws Exception {
    String secret = "password-of-the-shovel";
    ExecutorService callers = Executors.newFixedThreadPool(32);
    // Each refusal takes this time.
    try (TestNodes two = TestNodes.start(pair, 2, Map.of("request.timeout", "2s"))) {
      ApiCalls api = new ApiCalls(two.api(1), "guest:guest");
      api.succeed("PUT", "users/thing", "{'password':'%s','tags':''}".formatted(secret));
      api.succeed("PUT", "permissions/%2F/thing", "{'configure':'.*','write':'.*','read':'.*'}");
      api.succeed(
          "PUT",
          "parameters/shovel/%2F/thing",
          "{'value':{'src-uri':'amqp://thing:%s@','src-queue':'from','dest-uri':'amqp://','dest-queue':'to'}}"
              .formatted(secret));
      assertThat(api.succeed("GET", "parameters/shovel/%2F/thing", "")).contains(secret);
      two.node(2).close();
      within(Duration.ofSeconds(60)).until(() -> api.status("GET", "users") == 503);

      Map<Operation, Future<HttpResponse<String>>> replies = new LinkedHashMap<>();
      for (Operation operation : operations()) {
        String url = operation.url().replace("operator_policy", "shovel");
        replies.put(
            operation, callers.submit(() -> api.send(operation.method(), url, body(operation))));
      }

      List<String> shown = new ArrayList<>();
      for (Operation operation : replies.keySet()) {
        HttpResponse<String> reply = replies.get(operation).get();
        assertThat(reply.body()).as("%s", operation).doesNotContain(secret);
        boolean isLogin = operation.isOpen() || operation.path().endsWith("/session");
        if ((operation.isChange() && !isLogin) || operation.tag().equals("administrator")) {
          assertThat(reply.statusCode()).as("%s", operation).isEqualTo(503);
        }
        if (reply.statusCode() == 200 && !isLogin) {
          shown.add(operation.path());
        }
      }
      assertThat(shown)
          .as("only the status, and nothing with names")
          .contains("/overview", "/nodes", "/quorate/v1/cluster", "/whoami")
          .allMatch(
              path ->
                  path.matches(
                      "/(overview|whoami|cluster-name|quorate/v1/cluster|extensions|feature-flags"
                          + "|(nodes|auth/attempts|health|aliveness-test|deprecated-features).*)"));
    } finally {
      callers.shutdownNow();
    }
  }

  @Test
  void withoutTheTagMonitoringTheOverviewCountsTheOwnClients() throws Exception {
    String name = "management-here";
    ConnectionFactory factory = NodeFixture.factory(nodes.node(1).amqpPort());
    factory.setUsername(name);
    factory.setPassword(name);
    try (Connection own = factory.newConnection();
        Connection other = nodes.connect(1)) {
      own.createChannel();
      own.createChannel();
      other.createChannel();

      JsonObject totals =
          new ApiCalls(nodes.api(1), name + ":" + name)
              .get("overview")
              .getAsJsonObject("object_totals");
      assertThat(totals.get("connections").getAsInt()).isEqualTo(1);
      assertThat(totals.get("channels").getAsInt()).isEqualTo(2);
    }
  }

  @Test
  void aRequestHasTheRightsOfTheMomentOfItsEnd() throws Exception {
    create("slow", "management", "");
    assertThat(declareSlowly("configure")).contains(" 401 ");
    assertThat(declareSlowly("")).contains(" 201 ");
    succeed("DELETE", "queues/%2F/slow", "");
    succeed("DELETE", "users/slow", "");
  }

  /** Changes the caller's permissions between its login and its body. Returns the status line. */
  private static String declareSlowly(String missing) throws Exception {
    try (Socket socket = new Socket("127.0.0.1", nodes.node(1).apiPort())) {
      BufferedReader reply =
          NodeFixture.sendHead(
              socket,
              "PUT /api/queues/%2F/slow",
              "authorization: " + NodeFixture.basic("slow:slow"),
              "expect: 100-continue",
              "content-length: 2");
      assertThat(reply.readLine()).contains(" 100 ");
      create("slow", "management", missing);
      socket.getOutputStream().write(new byte[] {'{', '}'});
      return reply.lines().filter(line -> line.startsWith("HTTP/")).findFirst().orElseThrow();
    }
  }

  @Test
  void evenTheStatusNeedsCredentialsInGrpc() {
    ManagedChannel admin =
        ManagedChannelBuilder.forAddress("127.0.0.1", nodes.node(1).adminPort())
            .usePlaintext()
            .build();
    try {
      var cluster = ClusterServiceGrpc.newBlockingStub(admin);
      assertThatException()
          .isThrownBy(() -> cluster.getStatus(GetStatusRequest.getDefaultInstance()))
          .withMessageContainingAll("UNAUTHENTICATED", "expected a user and a password");
    } finally {
      admin.shutdownNow();
    }
  }

  @Test
  void aDeletedUserCannotCompleteACallOfGrpc() throws Exception {
    Metadata login = new Metadata();
    login.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
        NodeFixture.basic("leaver:leaver"));
    ManagedChannel admin =
        ManagedChannelBuilder.forAddress("127.0.0.1", nodes.node(1).adminPort())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(login))
            .build();
    try {
      for (int i = 0; i < 2; i++) { // the refused import must make room for the next one
        create("leaver", "administrator", null);
        var call =
            within(Duration.ofSeconds(60))
                .ignoreExceptions()
                .until(
                    () -> {
                      var begun =
                          DefinitionsServiceGrpc.newBlockingV2Stub(admin).importDefinitions();
                      begun.read(); // the node asks for the file
                      return begun;
                    },
                    Objects::nonNull);
        call.write(
            ImportDefinitionsRequest.newBuilder()
                .setData(ByteString.copyFromUtf8("{\"vhosts\":[{\"name\":\"left-behind\"}]}"))
                .build());
        succeed("DELETE", "users/leaver", "");
        call.halfClose();
        assertThatException().isThrownBy(call::read).withMessageContaining("UNAUTHENTICATED");
      }
    } finally {
      admin.shutdownNow();
    }
    assertThat(succeed("GET", "vhosts?disable_stats=true", "")).doesNotContain("left-behind");
  }

  private static void createThings() throws Exception {
    succeed("PUT", "queues/%2F/thing", "{}");
    succeed("PUT", "exchanges/%2F/thing", "{}");
    succeed("PUT", "stream/super-streams/%2F/parts", PARTITIONS);
    succeed("POST", "bindings/%2F/e/thing/q/thing", "{\"routing_key\":\"thing\"}");
  }

  private static void deleteThings() throws Exception {
    succeed("DELETE", "queues/%2F/thing", "");
    succeed("DELETE", "exchanges/%2F/thing", "");
  }

  /** Otherwise the tests above could succeed since no call is valid. */
  @Test
  void theAdministratorReadsEverythingAsThePageDescribesIt() throws Exception {
    createThings();
    createUser();
    succeed("PUT", "policies/%2F/thing", "{\"pattern\":\"x\",\"definition\":{\"expires\":9999}}");
    succeed(
        "PUT",
        "operator-policies/%2F/thing",
        "{\"pattern\":\"x\",\"definition\":{\"expires\":9999}}");
    succeed("PUT", "queues/%2F/log", "{\"type\":\"stream\"}");
    succeed(
        "PUT",
        "parameters/shovel/%2F/thing",
        "{'value':{'src-uri':'amqp://','src-queue':'from','dest-uri':'amqp://','dest-queue':'to'}}"
            .replace('\'', '"'));
    while (!succeed("GET", "shovels", "").contains("running")) {
      Thread.sleep(50);
    }
    int documented = 0;
    int refused = 0; // connections and nodes have other names
    for (Operation operation : operations()) {
      if (!operation.isChange()) {
        if (check(operation, call(operation, "guest"))) {
          documented++;
        } else {
          refused++;
        }
      }
    }
    assertThat(documented).isGreaterThan(50);
    assertThat(refused).isLessThan(10);
    deleteThings();
    succeed("DELETE", "parameters/shovel/%2F/thing", "");
    succeed("DELETE", "users/thing", "");
  }

  @Test
  void theAdministratorChangesEverythingAsThePageDescribesIt() throws Exception {
    List<Operation> all = operations();
    int documented = change("PUT", all) + change("POST", all);
    createUser(); // another one is deleted now
    Collections.reverse(all); // what was made last is deleted first
    documented += change("DELETE", all);
    assertThat(documented).isGreaterThanOrEqualTo(30);
  }

  /** Returns how many calls had a documented reply, and no error. */
  private static int change(String method, List<Operation> operations) throws Exception {
    int documented = 0;
    for (Operation operation : operations) {
      if (operation.method().equals(method) && check(operation, call(operation, "guest"))) {
        documented++;
      }
    }
    return documented;
  }

  private static void createUser() throws Exception {
    succeed("PUT", "users/thing", "{\"tags\":\"\"}");
    succeed("PUT", "permissions/%2F/thing", "{\"configure\":\"\",\"write\":\"\",\"read\":\"\"}");
    succeed(
        "PUT",
        "topic-permissions/%2F/thing",
        "{\"exchange\":\"thing\",\"write\":\"\",\"read\":\"\"}");
  }

  /** Returns whether the page has the status of a reply; otherwise it has to be an error. */
  private static boolean check(Operation operation, HttpResponse<String> reply) {
    assertThat(reply.statusCode()).as("%s: %s", operation, reply.body()).isNotEqualTo(401);
    JsonObject replies = operation.json().getAsJsonObject("responses");
    JsonObject documented = replies.getAsJsonObject(String.valueOf(reply.statusCode()));
    if (documented == null) {
      assertThat(reply.statusCode()).as("%s: %s", operation, reply.body()).isIn(400, 404, 503);
    }
    JsonObject described = documented == null ? replies.getAsJsonObject("default") : documented;
    if (described.has("$ref")) {
      described = shared("responses", described);
    }
    if (!described.has("content")) {
      assertThat(reply.body()).as("%s", operation).isEmpty();
      return true;
    }
    JsonObject schema =
        described
            .getAsJsonObject("content")
            .getAsJsonObject("application/json")
            .getAsJsonObject("schema");
    JsonElement body = JsonParser.parseString(reply.body());
    assertThat(body.toString()).as("%s", operation).doesNotContain(":null");
    if (schema.has("items")) {
      JsonObject item = schema.getAsJsonObject("items");
      ((JsonArray) body).forEach(one -> checkObject(operation, item, (JsonObject) one));
    } else if (body.isJsonPrimitive()) {
      assertThat(isOf(shared("schemas", schema).get("type").getAsString(), body)).isTrue();
    } else {
      checkObject(operation, schema, (JsonObject) body);
    }
    return documented != null;
  }

  private static void checkObject(Operation operation, JsonObject reference, JsonObject object) {
    JsonObject schema = shared("schemas", reference);
    for (JsonElement required : schema.getAsJsonArray("required")) {
      assertThat(object.has(required.getAsString())).as("%s: %s", operation, required).isTrue();
    }
    object
        .asMap()
        .forEach(
            (field, value) -> {
              JsonObject type = schema.getAsJsonObject("properties").getAsJsonObject(field);
              if (type == null && reference.toString().contains("/FailedCheck")) {
                return; // each check has other details
              }
              assertThat(type).as("%s: %s", operation, field).isNotNull();
              assertThat(types(type).stream().anyMatch(one -> isOf(one, value)))
                  .as("%s: %s has %s, expected %s", operation, field, value, type)
                  .isTrue();
            });
  }

  /** What a reference leads to. */
  private static JsonObject shared(String kind, JsonObject reference) {
    return PAGE.getAsJsonObject("components")
        .getAsJsonObject(kind)
        .getAsJsonObject(reference.get("$ref").getAsString().replaceAll(".*/", ""));
  }

  /** A field has one type, or a list of them. */
  private static List<String> types(JsonObject field) {
    JsonElement type = (field.has("$ref") ? shared("schemas", field) : field).get("type");
    return type instanceof JsonArray all
        ? all.asList().stream().map(JsonElement::getAsString).toList()
        : List.of(type.getAsString());
  }

  private static boolean isOf(String type, JsonElement value) {
    if (!value.isJsonPrimitive()) {
      return type.equals(value.isJsonObject() ? "object" : "array");
    }
    return switch (type) {
      case "boolean" -> value.getAsJsonPrimitive().isBoolean();
      case "integer" -> value.getAsJsonPrimitive().isNumber() && value.toString().matches("-?\\d+");
      case "number" -> value.getAsJsonPrimitive().isNumber();
      case "string" -> value.getAsJsonPrimitive().isString();
      default -> false;
    };
  }

  // ---- requests

  private static String succeed(String method, String path, String body, Object... values)
      throws Exception {
    HttpResponse<String> reply =
        send(method, path, values.length == 0 ? body : body.formatted(values), "guest:guest");
    assertThat(reply.statusCode()).as("%s %s: %s", method, path, reply.body()).isBetween(200, 204);
    return reply.body();
  }

  /**
   * @param user with the password of the same name, or with another one after a colon
   */
  private static HttpResponse<String> call(Operation operation, String user) throws Exception {
    String login = user.isEmpty() || user.contains(":") ? user : user + ":" + user;
    return send(operation.method(), operation.url(), body(operation), login);
  }

  /** A valid value for each field. */
  private static String body(Operation operation) {
    if (!operation.json().has("requestBody")) {
      return "";
    } else if (operation.path().contains("super-streams")) {
      return PARTITIONS; // or binding keys, so the page requires neither
    } else if (operation.path().endsWith("/change")) {
      return "{\"strict\":true}"; // or arguments
    } else if (operation.path().contains("/messages/")) { // or positions
      return operation.path().endsWith("move")
          ? "{\"all\":true,\"to\":\"thing\"}"
          : "{\"all\":true}";
    }
    JsonObject schema =
        operation
            .json()
            .getAsJsonObject("requestBody")
            .getAsJsonObject("content")
            .getAsJsonObject("application/json")
            .getAsJsonObject("schema");
    JsonObject body = new JsonObject();
    for (JsonElement field : schema.getAsJsonArray("required")) {
      String name = field.getAsString();
      String type = types(schema.getAsJsonObject("properties").getAsJsonObject(name)).get(0);
      body.add(
          name,
          JsonParser.parseString(
              switch (type) {
                case "integer" -> "1";
                case "array" -> "[\"thing\"]";
                case "object" ->
                    name.equals("definition")
                        ? "{\"expires\":9999}"
                        : "{\"pattern\":\"x\",\"definition\":{\"expires\":9999}}";
                default -> name.equals("steps") ? "\"remove headers.thing\"" : "\"thing\"";
              }));
    }
    return body.toString();
  }

  private static HttpResponse<String> send(String method, String path, String body, String login)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(nodes.api(1) + path))
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    if (!login.isEmpty()) {
      request.header(
          "authorization",
          "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)));
    }
    return HTTP.send(request.build(), BodyHandlers.ofString());
  }
}
