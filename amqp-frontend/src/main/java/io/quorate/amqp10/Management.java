package io.quorate.amqp10;

import com.google.protobuf.ByteString;
import io.quorate.amqp10.protocol.ArrayValue;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Properties;
import io.quorate.amqp10.protocol.Section;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Unsigned;
import io.quorate.amqp10.protocol.ValueReader;
import io.quorate.amqp10.protocol.ValueWriter;
import io.quorate.frontend.core.connection.ConnectionUser;
import io.quorate.frontend.core.connection.ReplyQueues;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.frontend.message.HeaderValues;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Declares and deletes queues, exchanges and bindings for clients of AMQP 1.0. The requests are
 * those of RabbitMQ 4: HTTP's verbs and paths in messages to the address {@code /management}.
 */
final class Management {

  static final String ADDRESS = "/management";

  /** The property of both links of a pair. */
  static final Symbol PAIRED = new Symbol("paired");

  private static final Pattern BINDING =
      Pattern.compile("src=([^;]+);dst([qe])=([^;]+);key=([^;]*);args=([0-9a-f]*)");

  /**
   * @param segments of the path, encoded
   * @param query decoded
   */
  private record Request(
      String verb, List<String> segments, Map<String, String> query, @Nullable Object body) {}

  private record Response(String status, @Nullable Object body) {}

  private static final Response NO_CONTENT = new Response("204", null);

  private final Amqp10Connection connection;
  private final ConnectionUser owner;
  private final Broker broker;

  Management(Amqp10Connection connection) {
    this.connection = connection;
    this.owner = connection.owner();
    this.broker = connection.context().broker();
  }

  static void requirePaired(Attach attach) {
    if (!Boolean.TRUE.equals(attach.properties().get(PAIRED))
        || attach.isReceiver() && attach.senderSettleMode() == Attach.SENDER_UNSETTLED) {
      throw EndpointException.link(
          Condition.PRECONDITION_FAILED,
          "a link of %s needs the property paired = true, and settled messages",
          ADDRESS);
    }
  }

  /** Answers a request. Fails if a right is missing: the session ends then, as in RabbitMQ. */
  CompletableFuture<byte[]> handle(Amqp10Message message) {
    Properties properties = message.properties();
    CompletableFuture<Response> response;
    try {
      response = handle(request(message));
    } catch (RuntimeException e) {
      if (RefusedException.is(e, RefusedException.Reason.ACCESS_REFUSED)) {
        return CompletableFuture.failedFuture(e);
      }
      response = CompletableFuture.failedFuture(e);
    }
    return response
        .exceptionallyCompose(Management::refused)
        .thenApply(done -> encode(properties.messageId(), done));
  }

  /** What an error of {@link #handle} ends. */
  static RuntimeException failure(Throwable error) {
    EndpointError known = Failures.of(error);
    return known == null
        ? new IllegalStateException(
            "a request for " + ADDRESS + " failed", RefusedException.cause(error))
        : new EndpointException(EndpointException.Endpoint.SESSION, known);
  }

  private static CompletableFuture<Response> refused(Throwable error) {
    EndpointError known = Failures.of(error);
    if (known == null) {
      return CompletableFuture.failedFuture(error);
    }
    String status =
        known.condition().equals(Condition.NOT_FOUND.text())
            ? "404"
            : known.condition().equals(Condition.PRECONDITION_FAILED.text())
                ? "409"
                : known.condition().equals(Condition.UNAUTHORIZED_ACCESS.text()) ? "403" : "400";
    return CompletableFuture.completedFuture(new Response(status, known.description()));
  }

  private static byte[] encode(@Nullable Object messageId, Response response) {
    ByteArrayWriter out = new ByteArrayWriter();
    new Properties(
            null, null, null, response.status(), null, messageId, null, null, null, null, null)
        .write(out);
    Section.write(out, Section.APPLICATION_PROPERTIES);
    ValueWriter.value(out, Map.of("http:response", "1.1"));
    Section.write(out, Section.VALUE);
    ValueWriter.value(out, response.body());
    return out.toByteArray();
  }

  // ---- requests

  private static EndpointException invalid(String text, Object... values) {
    return EndpointException.link(Condition.INVALID_FIELD, text, values);
  }

  private static Request request(Amqp10Message message) {
    Properties properties = message.properties();
    String target = properties.to();
    String verb = properties.subject();
    if (target == null || verb == null || !target.startsWith("/")) {
      throw invalid("a request needs a path in 'to' and a verb in 'subject'");
    }
    int question = target.indexOf('?');
    String path = question < 0 ? target : target.substring(0, question);
    Map<String, String> query = new LinkedHashMap<>();
    if (question >= 0) {
      for (String pair : Arrays.asList(target.substring(question + 1).split("&", -1))) {
        int equals = pair.indexOf('=');
        if (equals > 0) {
          query.put(pair.substring(0, equals), decode(pair.substring(equals + 1)));
        }
      }
    }
    return new Request(verb, List.of(path.substring(1).split("/", -1)), query, body(message));
  }

  private static String decode(String encoded) {
    String decoded = Addresses.decode(encoded);
    if (decoded == null) {
      throw invalid("'%s' is not percent-encoded", encoded);
    }
    return decoded;
  }

  private static @Nullable Object body(Amqp10Message message) {
    if (message.body().isEmpty()) {
      return null;
    }
    ValueReader in = new ValueReader(message.body().asReadOnlyByteBuffer());
    int section = Section.begin(in);
    if (section != Section.VALUE && section != Section.DATA) {
      throw invalid("the body of a request has to be one value");
    }
    return in.value();
  }

  private CompletableFuture<Response> handle(Request request) {
    List<String> path = request.segments();
    String name = path.size() > 1 ? decode(path.get(1)) : "";
    String what = request.verb() + " " + path.get(0) + "/" + path.size();
    return switch (what) {
      case "GET queues/2" -> getQueue(name);
      case "PUT queues/2" -> putQueue(name, fields(request.body()));
      case "DELETE queues/2" -> deleteQueue(name);
      case "DELETE queues/3" -> purge(name, path.get(2));
      case "PUT exchanges/2" -> putExchange(name, fields(request.body()));
      case "DELETE exchanges/2" -> deleteExchange(name);
      case "POST bindings/1" -> bind(fields(request.body()));
      case "GET bindings/1" -> getBindings(request.query());
      case "DELETE bindings/2" -> unbind(path.get(1));
      case "PUT auth/2" -> putToken(name, request.body());
      default -> throw invalid("unknown request %s /%s", request.verb(), String.join("/", path));
    };
  }

  /** The fields of a body, each with the type that it needs. */
  private static Map<String, Object> fields(@Nullable Object body) {
    if (!(body instanceof Map<?, ?> map)) {
      throw invalid("the body of this request has to be a map");
    }
    return HeaderValues.present(map);
  }

  private static <T> T take(Map<String, Object> fields, String name, Class<T> type, T missing) {
    Object value = fields.remove(name);
    if (value != null && !type.isInstance(value)) {
      throw invalid("field '%s': expected a %s", name, type.getSimpleName());
    }
    return value == null ? missing : type.cast(value);
  }

  private static Map<String, Object> takeArguments(Map<String, Object> fields) {
    return HeaderValues.toTable(take(fields, "arguments", Map.class, Map.of()));
  }

  private static void requireNoMore(Map<String, Object> fields) {
    if (!fields.isEmpty()) {
      throw invalid("unknown field '%s'", fields.keySet().iterator().next());
    }
  }

  /** New names have rules that old ones need not keep. */
  private static void requireValidName(String kind, String name) {
    if (name.isEmpty()) {
      throw invalid("declare %s with empty name not allowed", kind);
    }
    if (name.indexOf('\n') >= 0 || name.indexOf('\r') >= 0) {
      throw invalid("Bad name '%s': line feed and carriage return characters not allowed", name);
    }
  }

  private VhostOperations operations() {
    return connection.queues().operations();
  }

  // ---- queues

  private CompletableFuture<Response> getQueue(String name) {
    String vhost = owner.vhost();
    CompletableFuture<QueueDefinition> found =
        ReplyQueues.isReplyName(name) // a responder asks whether its requester is still there
            ? broker.find(
                () -> broker.catalog().queue(vhost, name),
                () -> RefusedException.noQueue(name, vhost))
            : operations().inspectQueue(name);
    return found.thenCompose(
        queue ->
            broker
                .stats(queue.ref())
                .thenApply(stats -> new Response("200", describe(queue, stats))));
  }

  private CompletableFuture<Response> putQueue(String name, Map<String, Object> fields) {
    boolean durable = take(fields, "durable", Boolean.class, true);
    boolean exclusive = take(fields, "exclusive", Boolean.class, false);
    boolean autoDelete = take(fields, "auto_delete", Boolean.class, false);
    Map<String, Object> arguments = takeArguments(fields);
    requireNoMore(fields);
    requireValidName("queue", name);
    NewQueue queue = new NewQueue(name, durable, exclusive, autoDelete, arguments);
    CompletableFuture<Declared> declaration = connection.queues().declare(queue);
    return declaration.thenApply(
        declared ->
            new Response(
                declared.isNew() ? "201" : "200", describe(declared.queue(), declared.stats())));
  }

  private Map<String, Object> describe(QueueDefinition queue, QueueStats stats) {
    Map<String, Object> described = new LinkedHashMap<>();
    described.put("message_count", Unsigned.ofLong(stats.ready()));
    described.put("consumer_count", Unsigned.ofInt(stats.consumers()));
    described.put("name", queue.name());
    described.put("vhost", queue.vhost());
    described.put("durable", queue.durable());
    described.put("auto_delete", queue.autoDelete());
    described.put("exclusive", queue.exclusive());
    described.put("type", queue.type());
    described.put("arguments", describe(queue.userArguments()));
    described.put("replicas", new ArrayValue(replicas(queue.ref())));
    return described;
  }

  private static Map<String, @Nullable Object> describe(Map<String, Object> arguments) {
    Map<String, @Nullable Object> described = new LinkedHashMap<>();
    arguments.forEach((name, value) -> described.put(name, HeaderValues.toAmqp10(value)));
    return described;
  }

  private List<String> replicas(QueueRef queue) {
    Membership membership = broker.catalog().membership();
    List<Integer> nodes =
        queue.replicated()
            ? membership.shards().getOrDefault(queue.shard(), List.of())
            : List.of(QueueRef.nodeOfLocalShard(queue.shard()));
    return nodes.stream()
        .map(membership.nodes()::get)
        .filter(Objects::nonNull)
        .map(Membership.Node::name)
        .toList();
  }

  /** As in RabbitMQ, a queue that does not exist is no error. */
  private CompletableFuture<Response> deleteQueue(String name) {
    return operations()
        .deleteQueue(name, DeleteCondition.NONE)
        .thenApply(ready -> messageCount(ready.orElse(0L)));
  }

  private CompletableFuture<Response> purge(String name, String messages) {
    if (!messages.equals("messages")) {
      throw invalid("unknown path /queues/NAME/%s", messages);
    }
    return operations().purgeQueue(name).thenApply(Management::messageCount);
  }

  private static Response messageCount(long count) {
    return new Response("200", Map.of("message_count", Unsigned.ofLong(count)));
  }

  // ---- exchanges

  private CompletableFuture<Response> putExchange(String name, Map<String, Object> fields) {
    String type = take(fields, "type", String.class, "direct");
    boolean durable = take(fields, "durable", Boolean.class, true);
    boolean autoDelete = take(fields, "auto_delete", Boolean.class, false);
    boolean internal = take(fields, "internal", Boolean.class, false);
    Map<String, Object> arguments = takeArguments(fields);
    requireNoMore(fields);
    requireValidName("exchange", name);
    ExchangeDefinition exchange =
        new ExchangeDefinition(owner.vhost(), name, type, durable, autoDelete, internal, arguments);
    return operations().declareExchange(exchange).thenApply(isNew -> NO_CONTENT);
  }

  private CompletableFuture<Response> deleteExchange(String name) {
    requireValidName("exchange", name);
    return operations().deleteExchange(name, false).thenApply(existed -> NO_CONTENT);
  }

  // ---- bindings

  private CompletableFuture<Response> bind(Map<String, Object> fields) {
    String source = take(fields, "source", String.class, "");
    String queue = take(fields, "destination_queue", String.class, "");
    String exchange = take(fields, "destination_exchange", String.class, "");
    String key = take(fields, "binding_key", String.class, "");
    Map<String, Object> arguments = takeArguments(fields);
    requireNoMore(fields);
    boolean toQueue = !queue.isEmpty();
    BindingDefinition binding =
        new BindingDefinition(
            owner.vhost(), source, toQueue, toQueue ? queue : exchange, key, arguments);
    return operations().bind(binding).thenApply(done -> NO_CONTENT);
  }

  private CompletableFuture<Response> getBindings(Map<String, String> query) {
    boolean toQueue = query.containsKey("dstq");
    String destination = query.getOrDefault(toQueue ? "dstq" : "dste", "");
    String source = query.getOrDefault("src", "");
    String key = query.getOrDefault("key", "");
    return find(source, toQueue, destination, key)
        .thenApply(found -> new Response("200", found.stream().map(Management::describe).toList()));
  }

  /** The bindings in the latest catalog. Completes on the connection's thread. */
  private CompletableFuture<List<BindingDefinition>> find(
      String source, boolean toQueue, String destination, String key) {
    BindingDefinition ends =
        new BindingDefinition(owner.vhost(), source, toQueue, destination, key, Map.of());
    CompletableFuture<List<BindingDefinition>> found = new CompletableFuture<>();
    connection
        .events()
        .post(
            operations().inspectBinding(ends).thenCompose(allowed -> broker.refreshCatalog()),
            (done, error) -> {
              if (error == null) {
                found.complete(known(source, toQueue, destination, key));
              } else {
                found.completeExceptionally(error);
              }
            });
    return found;
  }

  private List<BindingDefinition> known(
      String source, boolean toQueue, String destination, String key) {
    return broker.catalog().bindingsFrom(owner.vhost(), source).stream()
        .filter(
            binding ->
                binding.toQueue() == toQueue
                    && binding.destination().equals(destination)
                    && binding.routingKey().equals(key))
        .toList();
  }

  private static Map<String, Object> describe(BindingDefinition binding) {
    Map<String, Object> described = new LinkedHashMap<>();
    described.put("source", binding.source());
    described.put(
        binding.toQueue() ? "destination_queue" : "destination_exchange", binding.destination());
    described.put("binding_key", binding.routingKey());
    described.put("arguments", describe(binding.arguments()));
    described.put(
        "location",
        "/bindings/src=%s;dst%s=%s;key=%s;args=%s"
            .formatted(
                Addresses.encode(binding.source()),
                binding.toQueue() ? "q" : "e",
                Addresses.encode(binding.destination()),
                Addresses.encode(binding.routingKey()),
                HeaderValues.hash(binding.arguments())));
    return described;
  }

  /** As in RabbitMQ, a binding that does not exist is no error. */
  private CompletableFuture<Response> unbind(String location) {
    Matcher parts = BINDING.matcher(location);
    if (!parts.matches()) {
      throw invalid("bad binding path segment '%s'", location);
    }
    String source = decode(parts.group(1));
    boolean toQueue = parts.group(2).equals("q");
    String destination = decode(parts.group(3));
    String key = decode(parts.group(4));
    return find(source, toQueue, destination, key)
        .thenCompose(
            found ->
                CompletableFuture.allOf(
                    found.stream()
                        .filter(one -> HeaderValues.hash(one.arguments()).equals(parts.group(5)))
                        .map(one -> operations().unbind(one))
                        .toArray(CompletableFuture[]::new)))
        .thenApply(done -> NO_CONTENT);
  }

  // ---- tokens

  private CompletableFuture<Response> putToken(String what, @Nullable Object token) {
    if (!what.equals("tokens") || !(token instanceof ByteString octets)) {
      throw invalid("expected PUT /auth/tokens with a token");
    }
    CompletableFuture<Response> renewed = new CompletableFuture<>();
    connection
        .events()
        .post(
            owner.renew(octets.toStringUtf8()),
            (login, error) -> {
              owner.onRenewed(login);
              connection.onAccessChanged();
              renewed.complete(NO_CONTENT);
            });
    return renewed;
  }
}
