package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.quorate.admin.v1.AccessServiceGrpc;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import io.quorate.admin.v1.Policy;
import io.quorate.admin.v1.PolicyServiceGrpc;
import io.quorate.admin.v1.PolicySetting;
import io.quorate.admin.v1.PutVhostRequest;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.SetPolicyRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Both APIs understand input or refuse it. The routes come from docs/openapi.json, which is made
 * from their table, and the methods of gRPC from the proto files.
 */
@Timeout(120)
class UnknownInputTest {

  private record Route(String method, String path, JsonObject page) {

    boolean isOwn() {
      return page.has("x-strict");
    }

    String url() {
      return path.replace("{vhost}", "%2F").replaceAll("\\{\\w+}", "thing").substring(1);
    }
  }

  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder()
          .addField(9_999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;
  private static ManagedChannel admin;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
    admin =
        ManagedChannelBuilder.forAddress("127.0.0.1", nodes.node(1).adminPort())
            .usePlaintext()
            .build();
  }

  @AfterAll
  static void stop() {
    admin.shutdownNow();
    nodes.close();
  }

  private static List<Route> routes() throws Exception {
    JsonObject paths =
        JsonParser.parseString(Files.readString(Path.of("../docs/openapi.json")))
            .getAsJsonObject()
            .getAsJsonObject("paths");
    List<Route> routes = new ArrayList<>();
    for (String path : paths.keySet()) {
      JsonObject methods = paths.getAsJsonObject(path);
      for (String method : methods.keySet()) {
        routes.add(
            new Route(method.toUpperCase(Locale.ROOT), path, methods.getAsJsonObject(method)));
      }
    }
    return routes;
  }

  @Test
  void eachOwnRouteRefusesAnUnknownFieldAndAnUnknownParameter() throws Exception {
    List<Route> own = routes().stream().filter(Route::isOwn).toList();
    assertThat(own).hasSizeGreaterThan(40);
    for (Route route : own) {
      assertRefused(route.method(), route.url(), "{'colour':'red'}", "unknown field 'colour'");
      assertRefused(route.method(), route.url(), "{'colour':null}", "unknown field 'colour'");
      assertRefused(route.method(), route.url() + "?colour=red", "", "unknown parameter 'colour'");
      assertRefused(route.method(), route.url(), "{'a':{'b':1,'b':2}}", "'b' is given twice");
      if (route.page().has("requestBody")) {
        assertThat(route.page().toString()).contains("\"additionalProperties\":false");
      } else {
        assertRefused(route.method(), route.url(), "all=true", "takes no body");
      }
    }
  }

  @Test
  void eachChangeRefusesASafeguardThatItLacksOrCannotRead() throws Exception {
    for (Route route : routes()) {
      if (!route.method().equals("GET")) {
        assertRefused(route.method(), route.url() + "?dry_run=yes", "", "dry_run");
      }
    }
  }

  @Test
  void aMistakeLeavesTheMessagesInTheirQueue() throws Exception {
    String queue = "queues/%2F/full";
    String own = "quorate/v1/" + queue + "/messages";
    api.succeed("PUT", queue, "{}");
    api.succeed(
        "POST", "exchanges/%2F/amq.default/publish", "{'routing_key':'full','payload':'a'}");

    assertRefused("POST", own + "/retry", "{'all':true,'tenant':'a'}", "unknown field 'tenant'");
    assertRefused("POST", own + "/delete", "{'all':true,'plna':true}", "expected 'plan'");
    assertRefused("POST", own + "/delete", "{'all':true,'plan':'yes'}", "expected true or false");
    assertRefused("POST", own + "/delete", "{'all':true,'plan':true,'plan':false}", "twice");
    assertRefused("POST", own + "/delete?plan=true", "{'all':true}", "'plan' in the body");
    assertRefused("DELETE", queue + "?if_empty=true", "", "expected 'if-empty'");
    for (String guard : List.of("empty", "ifempty", "only-if-empty", "onlyIfEmpty", "is_emtpy")) {
      assertRefused("DELETE", queue + "?" + guard + "=true", "", "expected 'if-empty'");
    }
    assertRefused("DELETE", queue + "?unused", "", "expected 'if-unused'");
    assertRefused("DELETE", "vhosts/%2F?empty=true", "", "in spite of it");
    assertRefused("DELETE", queue + "?if-empty=1", "", "expected true or false");
    assertRefused("DELETE", queue + "?if-empty", "", "expected true or false");
    assertRefused("DELETE", queue, "{'if-empty':true}", "'if-empty' in the URL");
    assertRefused("DELETE", queue + "?if-empty=True", "", "not empty"); // as Python writes it
    assertRefused("DELETE", queue + "/contents?if-unused=true", "", "in spite of it");

    assertThat(api.get(own).getAsJsonArray("messages")).hasSize(1);
  }

  @Test
  void anOwnRouteRefusesValuesThatItCannotRead() throws Exception {
    String own = "quorate/v1/";
    String message = "{'steps':'remove headers.a','payload':'YQ==',%s}";
    assertRefused("GET", own + "policies/%2F/matches?apply-to=queue", "", "invalid apply-to");
    assertRefused("GET", own + "queues/%2F/a/messages?backwards=yes", "", "true or false");
    assertRefused("GET", own + "trash?queue=a&queue=b", "", "given twice");
    assertRefused("GET", own + "streams/%2F/a/consumers?name=a", "", "expected 'page' with it");
    assertRefused(
        "POST", own + "transform", message.formatted("'payload_encoding':'b64'"), "base64");
    assertRefused(
        "POST", own + "transform", message.formatted("'properties':{'colour':'a'}"), "'colour'");
  }

  @Test
  void theRoutesOfRabbitMqRefuseNearMisses() throws Exception {
    String rule = "{'pattern':'.*','definition':{'max-length':1},'apply_to':'streams'}";
    assertRefused("PUT", "policies/%2F/slip", rule, "field 'apply_to': expected 'apply-to'");
    assertRefused(
        "PUT", "parameters/operator_policy/%2F/slip", "{'value':" + rule + "}", "'apply-to'");
    assertRefused("PUT", "queues/%2F/slip", "{'args':{'x-max-length':1}}", "'arguments'");
    assertRefused("PUT", "exchanges/%2F/slip", "{'autodelete':true}", "'auto_delete'");
    assertRefused("POST", "bindings/%2F/e/a/q/b", "{'routing-key':'a'}", "'routing_key'");
    assertRefused("POST", "bindings/%2F/e/a/q/b", "{'key':'a'}", "expected 'routing_key'");
    assertRefused("PUT", "users/slip", "{'pwd':'a','tags':''}", "'pwd': expected 'password'");
    assertRefused("PUT", "vhosts/slip", "{'metadata':{'descripton':'a'}}", "'description'");
    assertRefused("DELETE", "vhost-limits/%2F/max_queues", "", "'max-queues'");
    assertRefused("DELETE", "user-limits/guest/max-channel", "", "'max-channels'");
    assertRefused(
        "PUT", "parameters/vhost-limits/%2F/limits", "{'value':{'max-queue':-1}}", "'max-queues'");
    assertRefused(
        "PUT",
        "parameters/shovel/%2F/slip",
        "{'value':{'src-uri':'amqp://','src-queue':'a','dest-uri':'amqp://','dest_queue':'b'}}",
        "'dest_queue'");
    assertRefused(
        "POST",
        "exchanges/%2F/amq.default/publish",
        "{'routing_key':'a','payload':'a','properties':{'deliveryMode':2}}",
        "'delivery_mode'");
    assertRefused("POST", "exchanges/%2F/a/publish", "{'props':{'type':'t'}}", "'properties'");
    assertRefused("GET", "queues?page=1&pagesize=5", "", "'page_size'");

    assertThat(api.succeed("GET", "definitions", "")).doesNotContain("slip");
  }

  @Test
  void theRoutesOfRabbitMqWarnOfOtherNames() throws Exception {
    assertThat(warnings("PUT", "queues/%2F/red?shade=dark", "{'colour':'secret'}"))
        .startsWith("2; unknown parameter 'shade'")
        .contains("unknown field 'colour'")
        .doesNotContain("secret");
    assertThat(warnings("GET", "queues?name=red", "")).contains("'name' has no effect");
    assertThat(warnings("PUT", "queues/%2F/red", "{'" + "ä\\n".repeat(5_000) + "':1}"))
        .hasSizeLessThan(300);
  }

  @Test
  void whatAGetReturnsCanBePutBackWithoutAWarning() throws Exception {
    String[][] objects = {
      {"vhosts/back", "{'limits':{'max-bytes':1000000000}}"},
      {"users/back", "{'password_hash':'','tags':'monitoring'}"},
      {"permissions/back/back", "{'configure':'','write':'','read':''}"},
      {"policies/back/p", "{'pattern':'q','definition':{'max-length':1}}"},
      {"exchanges/back/e", "{'type':'topic'}"},
      {"queues/back/q", "{}"}
    };
    for (String[] object : objects) {
      api.succeed("PUT", object[0], object[1]);
      assertThat(warnings("PUT", object[0], api.succeed("GET", object[0], "")))
          .as(object[0])
          .isEmpty();
    }
  }

  @Test
  void aBodyThatNamesSomethingElseThanItsPathIsNotIgnored() throws Exception {
    assertThat(warnings("PUT", "queues/%2F/copy", "{'vhost':'shop','name':'orders'}"))
        .isEqualTo(
            "2; the field 'vhost' has no effect: expected '/' as in the path, got \"shop\""
                + "; the field 'name' has no effect: expected 'copy' as in the path, got \"orders\"");
    assertThat(warnings("PUT", "users/copy", "{'username':'ann','password':'a','tags':''}"))
        .contains("'username' has no effect: expected 'copy'");
    assertThat(warnings("PUT", "queues/%2F/copy", "{'vhost':'','name':''}")).isEmpty();
    assertThat(warnings("DELETE", "queues/%2F/copy/contents?if-empty=False", "{'name':'copy'}"))
        .startsWith("1; unknown parameter 'if-empty'");

    String rule = "{'pattern':'^none$','definition':{'max-length':1},'%s':'other'}";
    for (String field : List.of("vhost", "name")) {
      assertRefused(
          "PUT", "quorate/v1/policies/%2F/copy", rule.formatted(field), "field '" + field + "'");
    }
  }

  @Test
  void aPolicyGetsTheWarningsOfTheCommandLine() throws Exception {
    String rule = "{'pattern':'^none$','apply-to':'exchanges','definition':{'max-length':1}}";
    for (String path : List.of("policies/%2F/idle", "quorate/v1/policies/%2F/idle")) {
      assertThat(warnings("PUT", path, rule))
          .isEqualTo("1; max-length has no effect, because the policy applies only to exchanges");
    }
  }

  /** The requests have the fields that the management UI, rabbitmqadmin and rabbit-hole send. */
  @Test
  void whatTheToolsOfRabbitMqAddIsAcceptedWithoutAWarning() throws Exception {
    String[][] requests = {
      {"PUT", "vhosts/tools", "{'name':'tools','description':'','tags':'','queuetype':'classic'}"},
      {
        "PUT",
        "users/tool",
        "{'username':'tool','has-password':'true','password':'a','password_confirm':'a','tags':''}"
      },
      {
        "PUT",
        "permissions/tools/tool",
        "{'username':'tool','user':'tool','vhost':'tools','configure':'','write':'','read':''}"
      },
      {"PUT", "queues/tools/q", "{'name':'q','vhost':'tools','exclusive':false,'node':null}"},
      {
        "POST",
        "bindings/tools/e/amq.topic/q/q",
        "{'source':'amq.topic','destination':'q','destination_type':'q','properties_key':''}"
      },
      {
        "POST",
        "exchanges/tools/amq.topic/publish",
        "{'name':'amq.topic','routing_key':'','payload':'a','delivery_mode':'2','headers':{'a':'b'},"
            + "'props':{'type':'t'},'properties':{'delivery_mode':2,'headers':{'a':'b'},'type':'t'}}"
      },
      {"PUT", "vhost-limits/tools/max-queues", "{'kind':'max-queues','value':9}"},
      {"GET", "queues?page=1&page_size=9&name=&use_regex=false&pagination=true", ""},
      {"GET", "vhosts?lengths_age=60&lengths_incr=5&data_rates_age=60&data_rates_incr=5", ""},
      {"DELETE", "queues/tools/q", "{'vhost':'tools','name':'q','mode':'delete'}"}
    };
    for (String[] request : requests) {
      assertThat(warnings(request[0], request[1], request[2])).as(request[1]).isEmpty();
    }
  }

  private static void assertRefused(String method, String path, String body, String reason)
      throws Exception {
    HttpResponse<String> reply = api.send(method, path, body);
    String call = "%s %s %s: %s".formatted(method, path, body, reply.body());
    assertThat(reply.statusCode()).as(call).isEqualTo(400);
    assertThat(reply.body()).as(call).contains(reason);
  }

  /** Of a call that has to succeed; empty without any. */
  private static String warnings(String method, String path, String body) throws Exception {
    HttpResponse<String> reply = api.send(method, path, body);
    assertThat(reply.statusCode()).as("%s: %s", path, reply.body()).isLessThan(300);
    return reply.headers().firstValue("Quorate-Warnings").orElse("");
  }

  // ---- gRPC

  private static List<MethodDescriptor<?, ?>> methods() throws Exception {
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("../admin-api/src/main/proto/quorate/admin/v1"))) {
      for (Path file : files.toList()) {
        Matcher service = Pattern.compile("(?m)^service (\\w+)").matcher(Files.readString(file));
        while (service.find()) {
          Class<?> stubs = Class.forName("io.quorate.admin.v1." + service.group(1) + "Grpc");
          Object descriptor = stubs.getMethod("getServiceDescriptor").invoke(null);
          methods.addAll(((ServiceDescriptor) descriptor).getMethods());
        }
      }
    }
    return methods;
  }

  @Test
  void eachMethodOfGrpcRefusesAnUnknownField() throws Exception {
    assertThat(methods()).hasSizeGreaterThan(60);
    for (MethodDescriptor<?, ?> method : methods()) {
      var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
      Message empty = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
      assertRefused(
          method,
          empty.toBuilder().setUnknownFields(UNKNOWN).build(),
          "unknown field 9999 of " + empty.getDescriptorForType().getName());
    }
    var file = ImportDefinitionsRequest.newBuilder().setData(ByteString.copyFromUtf8("{}"));
    assertThat(call(DefinitionsServiceGrpc.getImportDefinitionsMethod(), file.build()).getCode())
        .as("the import after a refused one")
        .isEqualTo(Status.Code.OK);
  }

  @Test
  void grpcRefusesNestedFieldsEnumValuesAndLimitsThatItDoesNotKnow() throws Exception {
    Policy.Builder policy =
        Policy.newBuilder().addSettings(PolicySetting.newBuilder().setUnknownFields(UNKNOWN));
    assertRefused(
        PolicyServiceGrpc.getSetPolicyMethod(),
        SetPolicyRequest.newBuilder().setPolicy(policy).build(),
        "unknown field 9999 of PolicySetting: the client is newer than this node");
    assertRefused(
        ClusterServiceGrpc.getSetNodeStateMethod(),
        SetNodeStateRequest.newBuilder().setNode(1).setStateValue(99).build(),
        "unknown value 99 of 'state'");
    assertRefused(
        AccessServiceGrpc.getPutVhostMethod(),
        PutVhostRequest.newBuilder().setName("/").putLimits("max-queue", -1).build(),
        "unknown limit 'max-queue'");
  }

  private static void assertRefused(MethodDescriptor<?, ?> method, Message request, String reason)
      throws Exception {
    Status status = call(method, request);
    assertThat(status.getCode() + ": " + status.getDescription())
        .as(method.getFullMethodName())
        .startsWith("INVALID_ARGUMENT: " + reason);
  }

  /** Works for streams too. */
  @SuppressWarnings("unchecked") // the request is of the method's type
  private static <Q, R> Status call(MethodDescriptor<Q, R> method, Message request)
      throws Exception {
    Metadata login = new Metadata();
    login.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
        NodeFixture.basic("guest:guest"));
    CompletableFuture<Status> ended = new CompletableFuture<>();
    ClientCall<Q, R> call = admin.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status);
          }
        },
        login);
    call.request(Integer.MAX_VALUE);
    call.sendMessage((Q) request);
    call.halfClose();
    return ended.get();
  }
}
