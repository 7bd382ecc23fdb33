package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.quorate.admin.Credentials;
import io.quorate.admin.Incomplete;
import io.quorate.admin.OperatorKey;
import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.client.ExitCodes;
import io.quorate.admin.cli.rabbitmq.RabbitMqCtl;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.service.Operation;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/**
 * All that the operator of node 1 can ask without a change: by HTTP, gRPC, {@code quorate} and
 * {@code rabbitmqctl}. The questions come from the definitions of the routes, methods and commands.
 */
final class Questions implements AutoCloseable {

  enum Outcome {
    WHOLE,
    INCOMPLETE,
    NOT_FOUND,
    REFUSED
  }

  record Answer(Outcome outcome, JsonElement body, String error) {}

  private static final Pattern READING =
      Pattern.compile("list|show|status|peek|offsets|tenants|find|top|audit|doctor|problems|map");

  /** The other commands change something, or write or read files. */
  private static final Pattern NOT_READING =
      Pattern.compile(
          "add|declare|delete|remove|set.*|pause|resume|restart|close|cancel|get|move.*|publish|retry"
              + "|transform|abort|finish|start|drain|replace|purge|quarantine|reload|transfer-leader"
              + "|replay|trim|drop|restore|release|grant|revoke|found|key|recover|upgrade|import|export"
              + "|backup|verify|report|completion|change|diff|apply");

  /** What a question needs beyond its path or its parameters, or can add to filter its list. */
  private static final Map<String, List<String>> OPTIONS =
      Map.of(
          "/quorate/v1/messages", List.of("?id=first"),
          "/quorate/v1/exchanges/{vhost}/{exchange}/route", List.of("?routing_key=orders"),
          "/quorate/v1/policies/{vhost}/matches", List.of("?pattern=orders"),
          "/queues", List.of("", "?page=1", "?filter=ready%3E0", "?sort=messages"),
          "/connections", List.of("", "?page=1"),
          "message find", List.of("--id first"),
          "queue list", List.of("", "--filter ready>0"),
          "consumer list", List.of("", "--queue orders"));

  private final HttpClient http = HttpClient.newHttpClient();
  private final TestNodes nodes;
  private final OperatorKey key;
  private final ManagedChannel channel;
  private final Map<String, String> samples;

  /**
   * @param samples a value for each name of a parameter
   */
  Questions(TestNodes nodes, Map<String, String> samples) throws IOException {
    this.nodes = nodes;
    this.samples = samples;
    this.key = OperatorKey.read(nodes.operatorKey(1));
    this.channel =
        NettyChannelBuilder.forAddress("127.0.0.1", nodes.node(1).adminPort())
            .usePlaintext()
            .intercept(Credentials.of(key))
            .build();
  }

  Map<String, Callable<Answer>> all() throws Exception {
    Map<String, Callable<Answer>> all = new TreeMap<>();
    addRoutes(all);
    addMethods(all);
    addCommands(Quorate.definitions(), all);
    Matcher list = Pattern.compile("list_\\w+.*").matcher(rabbitMqCtl(List.of("help")).out());
    while (list.find()) {
      List<String> words = new ArrayList<>();
      for (String word : list.group().replaceAll(" *\\[.*", "").split(" ", -1)) {
        words.add(words.isEmpty() ? word : sample(words.get(0), word));
      }
      words.add("--formatter=json");
      all.put("rabbitmqctl " + words.get(0), () -> rabbitMqCtl(words).answer());
    }
    return all;
  }

  /** A sample for one kind of questions, such as {@code stream queue}, comes first. */
  private String sample(String question, String parameter) {
    String name = parameter.toLowerCase(Locale.ROOT);
    return Stream.of(question.toLowerCase(Locale.ROOT).split("[/ _]"))
        .map(word -> samples.get(word + " " + name))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseGet(
            () -> Objects.requireNonNull(samples.get(name), question + " needs a sample: " + name));
  }

  // ---- HTTP

  /** OpenApiTest compares the page with the routes. */
  private void addRoutes(Map<String, Callable<Answer>> all) throws IOException {
    JsonObject paths =
        JsonParser.parseString(Files.readString(Path.of("../docs/openapi.json")))
            .getAsJsonObject()
            .getAsJsonObject("paths");
    for (String route : paths.keySet()) {
      if (paths.getAsJsonObject(route).has("get")) {
        String path =
            Pattern.compile("\\{(\\w+)}")
                .matcher(route)
                .replaceAll(
                    part ->
                        URLEncoder.encode(sample(route, part.group(1)), StandardCharsets.UTF_8)
                            .replace("+", "%20"));
        for (String query : OPTIONS.getOrDefault(route, List.of(""))) {
          all.put("GET " + route + query, () -> send("GET", path.substring(1) + query));
        }
      }
    }
  }

  Answer send(String method, String path) throws Exception {
    // HTTP shows messages, and the names of their tenants, only to a user.
    String login =
        path.matches(".*/orders/(messages|tenants)")
            ? NodeFixture.basic("guest:guest")
            : Credentials.OPERATOR + key.token(System.currentTimeMillis());
    HttpResponse<String> reply =
        http.send(
            HttpRequest.newBuilder(URI.create(nodes.api(1) + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .header("authorization", login)
                .build(),
            HttpResponse.BodyHandlers.ofString());
    if (reply.statusCode() >= 300) {
      return failure(reply.statusCode() == 404, reply.body());
    }
    JsonElement body = JsonParser.parseString(reply.body());
    boolean isMarked = reply.headers().firstValue(Incomplete.HEADER).isPresent();
    if (isMarked && (path.startsWith("quorate/") || path.contains("page="))) {
      assertThat(body.toString())
          .as("the body of %s", path)
          .containsPattern("\"(incomplete|silent_nodes|silent_shards|gaps)\":\\[[^\\]]");
    }
    return new Answer(isMarked ? Outcome.INCOMPLETE : Outcome.WHOLE, body, "");
  }

  private static Answer failure(boolean isNotFound, String error) {
    return new Answer(isNotFound ? Outcome.NOT_FOUND : Outcome.REFUSED, JsonNull.INSTANCE, error);
  }

  // ---- gRPC

  private void addMethods(Map<String, Callable<Answer>> all) throws Exception {
    List<Path> files;
    try (Stream<Path> found = Files.list(Path.of("../admin-api/src/main/proto/quorate/admin/v1"))) {
      files = found.toList();
    }
    for (Path file : files) {
      Matcher service = Pattern.compile("(?m)^service (\\w+)").matcher(Files.readString(file));
      while (service.find()) {
        Class<?> stubs = Class.forName("io.quorate.admin.v1." + service.group(1) + "Grpc");
        var descriptor = (ServiceDescriptor) stubs.getMethod("getServiceDescriptor").invoke(null);
        for (MethodDescriptor<?, ?> method : descriptor.getMethods()) {
          if (isReading(method)) {
            all.put("gRPC " + method.getBareMethodName(), () -> call(method));
          }
        }
      }
    }
  }

  private static boolean isReading(MethodDescriptor<?, ?> method) {
    return method.getType() == MethodDescriptor.MethodType.UNARY
        && Arrays.stream(Operation.values())
            .filter(operation -> operation.action().equals(method.getBareMethodName()))
            .noneMatch(operation -> operation.kind() == Operation.Kind.CHANGE);
  }

  /** A field of the request is set if the samples name it with its method. */
  @SuppressWarnings("unchecked") // the builder of a message builds messages of its type
  private <Q, R> Answer call(MethodDescriptor<Q, R> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
    Message.Builder request = ((Message) marshaller.getMessagePrototype()).toBuilder();
    for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
      String value = samples.get(method.getBareMethodName() + " " + field.getName());
      if (value != null) {
        request.setField(
            field,
            switch (field.getJavaType()) {
              case INT -> Integer.valueOf(value);
              case BOOLEAN -> Boolean.valueOf(value);
              default -> value;
            });
      }
    }
    try {
      Message reply =
          (Message)
              ClientCalls.blockingUnaryCall(
                  channel, method, CallOptions.DEFAULT, (Q) request.build());
      Outcome outcome = Incomplete.of(reply).isEmpty() ? Outcome.WHOLE : Outcome.INCOMPLETE;
      return new Answer(outcome, ProtoJson.toJson(reply), "");
    } catch (StatusRuntimeException e) {
      return failure(e.getStatus().getCode() == io.grpc.Status.Code.NOT_FOUND, e.toString());
    }
  }

  // ---- commands

  private record Run(int code, String out, String err) {
    Answer answer() {
      if (out.isBlank()) {
        return failure(err.contains("does not exist"), err);
      }
      boolean isMarked = err.contains("is incomplete");
      if (isMarked) {
        assertThat(code).as(err).isNotEqualTo(ExitCodes.OK);
      }
      return new Answer(
          isMarked ? Outcome.INCOMPLETE : Outcome.WHOLE, JsonParser.parseString(out), err);
    }
  }

  private void addCommands(CommandSpec command, Map<String, Callable<Answer>> all) {
    command.subcommands().values().forEach(below -> addCommands(below.getCommandSpec(), all));
    String name = command.qualifiedName().replaceFirst("quorate ?", "");
    if (!command.subcommands().isEmpty() || name.equals("backup list")) {
      return;
    } else if (!READING.matcher(command.name()).matches()) {
      assertThat(command.name()).as("whether '%s' reads", name).matches(NOT_READING);
      return;
    }
    for (String options : OPTIONS.getOrDefault(name, List.of(""))) {
      String line = (name + " " + options).strip();
      List<String> words = new ArrayList<>(List.of(line.split(" ")));
      command.positionalParameters().stream()
          .filter(parameter -> parameter.arity().min() > 0 || name.endsWith("show"))
          .forEach(parameter -> words.add(sample(name, parameter.paramLabel())));
      all.put("quorate " + line, () -> quorate(words, "json").answer());
      all.put("quorate " + line + ", as text", () -> asText(words));
    }
  }

  /** The figures of a text have no names, so only its mark is compared with that of the JSON. */
  private Answer asText(List<String> words) {
    Run text = quorate(words, "table");
    return new Run(text.code(), text.out().isBlank() ? "" : "null", text.err()).answer();
  }

  private Run quorate(List<String> words, String format) {
    List<String> all = new ArrayList<>(words);
    all.addAll(List.of("--output", format, "--timeout", "60s", "--key", keyFile()));
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        Quorate.run(
            all.toArray(String[]::new),
            new PrintWriter(out),
            new PrintWriter(err),
            Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + nodes.node(1).adminPort()));
    return new Run(code, out.toString(), err.toString());
  }

  private Run rabbitMqCtl(List<String> words) {
    List<String> all = new ArrayList<>(List.of(nodes.api(1).replace("/api/", ""), keyFile()));
    all.addAll(words);
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code = RabbitMqCtl.run(all, () -> null, new PrintWriter(out), new PrintWriter(err));
    return new Run(code, out.toString(), err.toString());
  }

  private String keyFile() {
    return nodes.operatorKey(1).toString();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
