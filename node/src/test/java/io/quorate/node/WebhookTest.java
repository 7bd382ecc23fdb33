package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.impl.LongStringHelper;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("shovels")
class WebhookTest {
  private static final String SECRET = "whsec_c2l4dGVlbiBieXRlcyBvZiBhIHRlc3Q=";

  private record Request(String body, Headers headers, String query, long nanos) {}

  private interface Receiver {
    int status(Request request, HttpExchange exchange) throws Exception;
  }

  @TempDir static Path directory;
  private static final ExecutorService THREADS = Executors.newCachedThreadPool();
  private static final AtomicInteger FORBIDDEN_REQUESTS = new AtomicInteger();
  private static HttpServer server;
  private static HttpServer forbidden;
  private static TestNodes nodes;
  private static ApiCalls api;
  private static int count;

  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private Connection connection;
  private Channel channel;
  private String name;

  private static HttpServer listen() throws IOException {
    HttpServer created =
        HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 100);
    created.setExecutor(THREADS);
    created.start();
    return created;
  }

  private static String place(HttpServer at) {
    return "127.0.0.1:" + at.getAddress().getPort();
  }

  @BeforeAll
  static void start() throws Exception {
    server = listen();
    forbidden = listen();
    forbidden.createContext("/", exchange -> FORBIDDEN_REQUESTS.incrementAndGet());
    nodes = TestNodes.start(directory, 1, Map.of("bridge.allow", place(server)));
    api = new ApiCalls(nodes.api(1), "guest:guest");
  }

  @AfterAll
  static void stop() {
    nodes.close();
    server.stop(0);
    forbidden.stop(0);
    THREADS.shutdownNow();
  }

  @BeforeEach
  void connect() throws Exception {
    name = "hook" + ++count;
    connection = nodes.connect(1);
    channel = connection.createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void disconnect() throws Exception {
    api.status("DELETE", "parameters/shovel/%2F/" + name);
    connection.abort();
    assertThat(FORBIDDEN_REQUESTS).hasValue(0);
  }

  private void receive(Receiver receiver) {
    server.createContext(
        "/" + name + "/",
        exchange -> {
          try (exchange) {
            Request request =
                new Request(
                    new String(exchange.getRequestBody().readAllBytes(), UTF_8),
                    exchange.getRequestHeaders(),
                    exchange.getRequestURI().getQuery(),
                    System.nanoTime());
            requests.add(request);
            exchange.sendResponseHeaders(receiver.status(request, exchange), -1);
          } catch (Exception e) {
            throw new IOException(e);
          }
        });
  }

  private HttpResponse<String> put(String uri, String keys) throws Exception {
    return api.send(
        "PUT",
        "parameters/shovel/%2F/" + name,
        "{'value':{'src-uri':'amqp://','src-queue':'%s','dest-uri':'%s'%s}}"
            .formatted(name, uri, keys.isEmpty() ? "" : "," + keys));
  }

  private void hook(Map<String, Object> arguments, String keys) throws Exception {
    channel.queueDeclare(name, true, false, false, arguments);
    String uri =
        "http://ann:pass%20word@" + place(server) + "/" + name + "/path-token?t=query-token";
    assertThat(put(uri, keys).statusCode()).isEqualTo(201);
  }

  private void publish(BasicProperties properties, String... bodies) throws Exception {
    for (String body : bodies) {
      channel.basicPublish("", name, properties, body.getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(30_000);
  }

  private String status() throws Exception {
    return api.succeed("GET", "shovels", "");
  }

  private List<Request> requestsOf(String body) {
    return requests.stream().filter(request -> request.body.equals(body)).toList();
  }

  private void awaitForwarded(int messages) throws Exception {
    await(() -> status().contains("\"forwarded\":" + messages + ","));
  }

  @Test
  void postsWithTheChosenHeadersAndShowsNoSecret() throws Exception {
    receive((request, exchange) -> 204);
    hook(Map.of(), "'dest-headers':['tenant','n','absent'],'dest-secrets':'" + SECRET + "'");
    publish(
        new BasicProperties.Builder()
            .contentType("application/json")
            .contentEncoding("gzip:UTF-16")
            .messageId("m1")
            .headers(Map.of("tenant", "ä\r\nEvil: 1", "n", 7, "private", "x"))
            .build(),
        "{}");
    awaitForwarded(1);

    assertThat(requests).hasSize(1);
    Headers headers = requests.get(0).headers;
    assertThat(requests.get(0).query).isEqualTo("t=query-token");
    assertThat(headers.getFirst("Host")).isEqualTo(place(server));
    assertThat(headers.getFirst("Content-Type")).isEqualTo("application/json; charset=utf-16");
    assertThat(headers.getFirst("Content-Encoding")).isEqualTo("gzip");
    assertThat(headers.getFirst("X-Message-Id")).isEqualTo("m1");
    assertThat(headers.getFirst("X-Shovel")).isEqualTo(name);
    assertThat(headers.getFirst("tenant")).isEqualTo("%C3%A4%0D%0AEvil: 1");
    assertThat(headers.getFirst("n")).isEqualTo("7");
    assertThat(headers.getFirst("Authorization")).isEqualTo("Basic YW5uOnBhc3Mgd29yZA==");
    assertThat(headers.getFirst("webhook-signature")).startsWith("v1,");
    assertThat(headers.keySet()).doesNotContain("Evil", "Private", "Absent");
    assertThat(status() + api.succeed("GET", "parameters", ""))
        .doesNotContain("word", "path-token", "query-token", SECRET.substring(6));
  }

  @Test
  void differentIdsArriveAsDifferentHeaders() throws Exception {
    receive((request, exchange) -> 204);
    hook(Map.of(), "'dest-headers':['tenant']");
    List<String> ids = List.of("ä", "%C3%A4", "a", "a ", " a", " ", "a b+c", "a%20");
    for (String id : ids) {
      publish(
          new BasicProperties.Builder().messageId(id).headers(Map.of("tenant", id)).build(), "{}");
    }
    for (byte octet : new byte[] {(byte) 0xfe, (byte) 0xff}) {
      Object text = LongStringHelper.asLongString(new byte[] {octet});
      publish(new BasicProperties.Builder().headers(Map.of("tenant", text)).build(), "{}");
    }
    awaitForwarded(ids.size() + 2);

    String[] escaped = {"%C3%A4", "%25C3%25A4", "a", "a%20", "%20a", "%20", "a b+c", "a%2520"};
    assertThat(requests).map(one -> one.headers.getFirst("X-Message-Id")).contains(escaped);
    assertThat(requests)
        .map(one -> one.headers.getFirst("tenant"))
        .contains(escaped)
        .contains("%FE", "%FF");
  }

  @Test
  void postsTheRecordsOfAStreamAndRetriesThem() throws Exception {
    receive((request, exchange) -> requestsOf(request.body).size() < 2 ? 500 : 200);
    hook(
        Map.of("x-queue-type", "stream"),
        "'src-consumer-args':{'x-stream-offset':'first'},'dest-retry':[0.05]");
    publish(new BasicProperties(), "a", "b");
    awaitForwarded(2);

    assertThat(requests).hasSize(4);
    assertThat(requests.stream().map(one -> one.headers.getFirst("webhook-id")).distinct())
        .hasSize(2);
  }

  @Test
  void retriesAfterEachDelayAndThenMakesADeadLetter() throws Exception {
    receive(
        (request, exchange) -> {
          exchange.getResponseHeaders().add("Location", "http://" + place(forbidden) + "/");
          return request.body.equals("bad") ? 307 : 200;
        });
    String dead = name + "-dead";
    channel.queueDeclare(dead, true, false, false, null);
    hook(
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead),
        "'dest-retry':[0.3,0.8],'src-prefetch-count':1");
    publish(null, "bad", "good");
    await(() -> channel.messageCount(dead) == 1);

    List<Request> attempts = requestsOf("bad");
    assertThat(attempts).hasSize(3);
    assertThat(attempts.get(1).nanos - attempts.get(0).nanos).isGreaterThan(290_000_000);
    assertThat(attempts.get(2).nanos - attempts.get(1).nanos).isGreaterThan(790_000_000);
    assertThat(attempts.stream().map(one -> one.headers.getFirst("webhook-id")).distinct())
        .hasSize(1)
        .doesNotContain(requestsOf("good").get(0).headers.getFirst("webhook-id"));
    GetResponse letter = channel.basicGet(dead, true);
    assertThat(letter.getProps().getHeaders().get("x-first-death-reason")).hasToString("rejected");
  }

  @Test
  void withoutADeadLetterExchangeAMessageOutlastsTheDeliveryLimit() throws Exception {
    receive((request, exchange) -> requests.size() < 8 ? 500 : 200);
    hook(Map.of("x-queue-type", "quorum", "x-delivery-limit", 3), "'dest-retry':[0.05]");
    publish(null, "m");
    awaitForwarded(1);
    assertThat(requests).hasSize(8);
  }

  @Test
  void aReceiverThatIsFullCostsNoAttempt() throws Exception {
    receive(
        (request, exchange) -> {
          if (requests.size() == 1) {
            exchange.getResponseHeaders().add("Retry-After", "1");
          }
          return requests.size() < 4 ? List.of(503, 502, 504).get(requests.size() - 1) : 200;
        });
    hook(Map.of("x-dead-letter-exchange", "amq.fanout"), "'dest-retry':[]");
    publish(null, "m");
    awaitForwarded(1);
    assertThat(requests.get(1).nanos - requests.get(0).nanos).isGreaterThan(990_000_000);
  }

  @Test
  void aSilentReceiverIsTriedAgain() throws Exception {
    receive(
        (request, exchange) -> {
          if (requests.size() == 1) {
            await(() -> requests.size() > 1);
          }
          return 200;
        });
    hook(Map.of(), "'dest-timeout':1,'dest-retry':[0.1]");
    publish(null, "m");
    awaitForwarded(1);
    assertThat(requests.size()).isGreaterThan(1);
  }

  @Test
  void theMessagesOfAGroupKeepTheirOrderThroughFailures() throws Exception {
    Map<String, Boolean> hasFailed = new ConcurrentHashMap<>();
    List<String> taken = new CopyOnWriteArrayList<>();
    receive(
        (request, exchange) ->
            request.body.hashCode() % 3 == 0 && hasFailed.put(request.body, true) == null
                ? 500
                : taken.add(request.body) ? 200 : 500);
    hook(Map.of("x-message-groups", true), "'dest-retry':[0.05]");
    for (int i = 10; i < 30; i++) {
      for (String group : List.of("a", "b")) {
        publish(new BasicProperties.Builder().headers(Map.of("x-group", group)).build(), group + i);
      }
    }
    awaitForwarded(40);
    assertThat(hasFailed).isNotEmpty();
    for (String group : List.of("a", "b")) {
      assertThat(taken.stream().filter(body -> body.startsWith(group)))
          .containsExactlyElementsOf(IntStream.range(10, 30).mapToObj(i -> group + i).toList());
    }
  }

  @Test
  void aFailingMessageOfAGroupShowsInTheStatus() throws Exception {
    receive((request, exchange) -> 500);
    hook(Map.of(), "");
    publish(new BasicProperties.Builder().headers(Map.of("x-group", "g")).build(), "m");
    await(() -> status().contains("the status 500"));
  }

  @ParameterizedTest
  @CsvSource({"classic, 502,", "classic, 500, g", "stream, 500,"})
  void largeRefusedMessagesHoldUpNoOtherAndArriveWhole(String type, int status, String group)
      throws Exception {
    AtomicInteger ofLarge = new AtomicInteger(status);
    Set<String> taken = Collections.synchronizedSet(new LinkedHashSet<>());
    receive(
        (request, exchange) -> {
          requests.clear();
          int answer = request.body.equals("small") ? 200 : ofLarge.get();
          if (answer == 200) {
            taken.add(request.body.strip() + request.body.length());
          }
          return answer;
        });
    String start = type.equals("stream") ? ",'src-consumer-args':{'x-stream-offset':'first'}" : "";
    hook(Map.of("x-queue-type", type), "'dest-retry':[0.5],'reconnect-delay':0.1" + start);
    Map<String, Object> headers = group == null ? Map.of() : Map.of("x-group", group);
    List<String> expected = new ArrayList<>(List.of("small5"));
    for (String letter : List.of("a", "b", "c", "d")) {
      String body = letter + " ".repeat(3 << 20);
      publish(new BasicProperties.Builder().headers(headers).build(), body);
      expected.add(letter + body.length());
    }
    publish(null, "small");
    await(() -> !taken.isEmpty());

    ofLarge.set(200);

    awaitForwarded(5);
    assertThat(taken).hasSameElementsAs(expected);
    if (group != null) {
      assertThat(taken).containsExactlyElementsOf(expected);
    }
  }

  @Test
  void gonePausesTheWebhookAndKeepsTheMessage() throws Exception {
    receive((request, exchange) -> requests.size() == 1 ? 410 : 200);
    hook(Map.of(), "");
    publish(null, "m");
    await(() -> status().contains("\"paused\"") && channel.messageCount(name) == 1);
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    awaitForwarded(1);
  }

  @Test
  void anAddressThatIsNotAllowedGetsNoRequest() throws Exception {
    channel.queueDeclare(name, true, false, false, null);
    publish(null, "m");
    assertThat(put("http://" + place(forbidden) + "/", "").statusCode()).isEqualTo(201);
    await(() -> status().contains("is not allowed: add it to the setting bridge.allow"));
    assertThat(channel.messageCount(name)).isEqualTo(1);
  }

  @Test
  void invalidKeysAreRefusedWithTheirName() throws Exception {
    for (String keys :
        List.of(
            "'dest-secrets':'whsec_short-secret'",
            "'dest-headers':['Host']",
            "'dest-headers':['a b']",
            "'dest-retry':['5s']",
            "'dest-retry':[0]",
            "'dest-timeout':0",
            "'dest-queue':'q'",
            "'src-prefetch-count':1000")) {
      HttpResponse<String> reply = put("http://" + place(server), keys);
      assertThat(reply.statusCode()).as(keys).isEqualTo(400);
      assertThat(reply.body()).contains(keys.split("'", -1)[1]).doesNotContain("short-secret");
    }
  }

  @Test
  void oneRequestAtATimeKeepsTheOrderThroughAnOutage() throws Exception {
    receive(
        (request, exchange) -> requests.size() > 6 ? 200 : requests.size() % 2 == 0 ? 503 : 429);
    hook(Map.of(), "'src-prefetch-count':1,'reconnect-delay':0.1");
    publish(null, "a", "b", "c");
    awaitForwarded(3);
    assertThat(requests.stream().map(Request::body).toList()).isSorted();
  }

  @ParameterizedTest
  @CsvSource({"503, 2", "504, 1"})
  void aMessageThatAloneIsRefusedBlocksNoOtherAndBecomesADeadLetter(int status, int prefetch)
      throws Exception {
    receive((request, exchange) -> request.body.equals("slow") ? status : 200);
    String dead = name + "-dead";
    channel.queueDeclare(dead, true, false, false, null);
    hook(
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead),
        "'dest-retry':[0.05],'reconnect-delay':0.1,'src-prefetch-count':" + prefetch);
    publish(null, "slow", "a", "b", "c");

    awaitForwarded(3);
    // Only messages that pass between its refusals show that the receiver is not down. The first
    // three may all have passed at once.
    await(
        () -> {
          publish(null, "later");
          return channel.messageCount(dead) == 1;
        });
    assertThat(channel.basicGet(dead, true).getBody()).asString(UTF_8).isEqualTo("slow");
  }
}
