package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What counts as a problem, and what the doctor and the map say of an ordinary application. */
@Tag("admin")
@Timeout(180)
class HealthyDayTest extends ThreeNodeFixture {

  private HttpResponse<String> page(int node, String path) throws Exception {
    URI address = URI.create("http://127.0.0.1:" + nodes.node(node).httpPort() + path);
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static List<JsonObject> objects(JsonObject parent, String name) {
    return parent.getAsJsonArray(name).asList().stream().map(JsonElement::getAsJsonObject).toList();
  }

  private List<String> troubled(String name) throws Exception {
    return objects(api.get("queues?page=1&filter=problem:yes+" + name), "items").stream()
        .map(queue -> queue.get("name").getAsString())
        .toList();
  }

  @Test
  void queuesThatWorkAsDesignedAreNoProblem() throws Exception {
    channel.exchangeDeclare("day.dead", "direct", true);
    declare("day.parked", Map.of(), List.of());
    channel.queueBind("day.parked", "day.dead", "failed");
    declare(
        "day.work",
        Map.of("x-dead-letter-exchange", "day.dead", "x-dead-letter-routing-key", "failed"),
        List.of("poison"));
    channel.basicReject(channel.basicGet("day.work", false).getEnvelope().getDeliveryTag(), false);
    declare(
        "day.retry",
        Map.of(
            "x-message-ttl", 600_000,
            "x-dead-letter-exchange", "",
            "x-dead-letter-routing-key", "day.work"),
        numbers(3));
    declare("day.latest", Map.of("x-max-length", 2), numbers(5));
    declare("day.forgotten", Map.of(), numbers(1));
    awaitAsserted(() -> assertThat(channel.messageCount("day.parked")).isOne());

    awaitAsserted(() -> assertThat(troubled("day.")).containsExactly("day.forgotten"));
    awaitAsserted(
        () ->
            assertThat(
                    page(1, "/metrics").body()
                        + page(2, "/metrics").body()
                        + page(3, "/metrics").body())
                .containsPattern(
                    "quorate_queue_problem\\{kind=\"no_consumer\",queue=\"day.forgotten\"")
                .doesNotContainPattern("quorate_queue_problem.*day.(parked|work|retry|latest)"));

    publish("", "day.work", "unread");
    awaitAsserted(() -> assertThat(troubled("day.")).contains("day.work"));
  }

  @Test
  void aConsumerThatExceedsItsTimeoutIsNamed() throws Exception {
    declare("late.jobs", Map.of("x-consumer-timeout", 200), numbers(1));
    connection.createChannel().basicConsume("late.jobs", false, (tag, job) -> {}, tag -> {});
    // A queue without a consumer would come to rest, and forget the timeout.
    Channel prompt = connection.createChannel();
    prompt.basicConsume("late.jobs", true, Map.of("x-priority", -1), (tag, job) -> {}, tag -> {});

    awaitAsserted(
        () ->
            assertThat(quorate.succeed("queue show late.jobs"))
                .contains("Problem: Consumers have exceeded their timeout of 200 ms once"));
    prompt.close();
  }

  @Test
  void aWorkerThatIsBusyWithAnotherQueueIsNamed() throws Exception {
    declare("shared.long", Map.of(), numbers(1));
    declare("shared.short", Map.of(), List.of());
    try (Channel worker = connection.createChannel()) {
      CountDownLatch busy = new CountDownLatch(1);
      worker.basicQos(1, true);
      worker.basicConsume("shared.long", false, (tag, job) -> busy.countDown(), tag -> {});
      worker.basicConsume("shared.short", false, (tag, job) -> {}, tag -> {});
      busy.await();

      awaitAsserted(
          () -> {
            publish("", "shared.short", new BasicProperties.Builder(), numbers(300));
            return assertThat(quorate.succeed("queue show shared.short"))
                .contains("busy with other queues behind a shared prefetch");
          });
      assertThat(troubled("shared.long")).isEmpty();
    }
  }

  @Test
  void aDrainedNodeIsANoticeAndGetsNoNewClients() throws Exception {
    quorate.succeed("node drain 2 --no-wait");
    try {
      awaitAsserted(
          () -> assertThat(page(2, "/health/ready?scope=clients").body()).contains("drained"));
      assertThat(page(2, "/health/ready?scope=clients").statusCode()).isEqualTo(503);
      assertThat(api.status("GET", "health/checks/is-in-service")).isEqualTo(503);
      awaitAsserted(() -> assertThat(page(2, "/health/ready").statusCode()).isEqualTo(200));
      awaitAsserted(
          () -> assertThat(page(1, "/health/ready?scope=clients").statusCode()).isEqualTo(200));
      assertThat(quorate.succeed("cluster status")).contains("Notice: node 2 is drained");
    } finally {
      quorate.succeed("node resume 2");
    }
    awaitAsserted(
        () -> assertThat(api.status("GET", "health/checks/is-in-service")).isEqualTo(200));
  }

  @Test
  void theDoctorNamesEachDepartureUntilItsRemedy() throws Exception {
    declare("capped.latest", Map.of("x-max-length", 10), List.of());
    quorate.succeed(
        "policy set cap ^capped max-length-bytes=1000000 overflow=reject-publish --operator");
    try (Channel careless = connection.createChannel()) {
      careless.basicPublish("", "capped.latest", null, new byte[1]);
      awaitAsserted(
          () ->
              assertThat(quorate.fail("doctor"))
                  .contains(
                      "degraded: these nodes share their address",
                      "the user 'guest' exists",
                      "travel in plain text: 1, 2, 3",
                      "block the publishers of all: '/'",
                      "meant to drop the oldest: 'capped.latest' in '/'",
                      "info: these users publish without confirms"));
    }

    quorate.succeed("policy delete cap --operator --yes");
    quorate.succeed("vhost set / --limit max-bytes=1000000000");
    for (int node = 1; node <= 3; node++) {
      page(node, "/metrics");
    }

    assertThat(objects(api.get("quorate/v1/findings"), "findings"))
        .map(finding -> finding.get("check").getAsString())
        .contains("guest_user", "no_backup")
        .doesNotContain("overflow_overridden", "no_quota", "not_monitored", "settings_differ");
  }

  private static List<String> routes(JsonObject map) {
    return objects(map, "routes").stream()
        .map(one -> one.get("from").getAsString() + " > " + one.get("to").getAsString())
        .map(route -> route.replaceAll("(publisher|consumer):\\S*", "$1"))
        .toList();
  }

  @Test
  void theMapHasWhatLeadsToAQueueAndWhereItLeads() throws Exception {
    channel.exchangeDeclare("map.entry", "topic", true);
    declare("map.dead", Map.of(), List.of());
    declare("map.copy", Map.of(), List.of());
    declare(
        "map.orders",
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "map.dead"),
        List.of());
    channel.queueBind("map.orders", "map.entry", "order.*");
    for (String sibling : numbers(50)) {
      declare("map.sibling" + sibling, Map.of(), List.of());
      channel.queueBind("map.sibling" + sibling, "map.entry", "other");
    }
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/map.shovel",
        """
        {"value": {"src-uri": "amqp://", "src-queue": "map.dead", "dest-uri": "amqp://", "dest-queue": "map.copy"}}""");
    channel.basicConsume("map.orders", true, (tag, message) -> {}, tag -> {});
    publish("map.entry", "order.new", new BasicProperties.Builder(), numbers(20));

    awaitAsserted(
        () ->
            assertThat(routes(api.get("quorate/v1/vhosts/%2F/map?queue=map.orders")))
                .containsExactlyInAnyOrder(
                    "publisher > exchange:map.entry",
                    "exchange:map.entry > queue:map.orders",
                    "queue:map.orders > consumer",
                    "queue:map.orders > queue:map.dead",
                    "queue:map.dead > bridge:map.shovel",
                    "bridge:map.shovel > queue:map.copy"));
    assertThat(objects(api.get("quorate/v1/vhosts/%2F/map?queue=map.orders"), "places"))
        .filteredOn(place -> place.get("id").getAsString().equals("exchange:map.entry"))
        .map(place -> place.get("hidden_neighbours").getAsInt())
        .containsExactly(50);
    JsonObject whole = api.get("quorate/v1/vhosts/%2F/map");
    assertThat(objects(whole, "places")).hasSizeLessThan(50);
    assertThat(whole.get("hidden_places").getAsInt()).isPositive();
    assertThat(api.status("GET", "quorate/v1/vhosts/%2F/map?queue=none")).isEqualTo(404);
  }
}
