package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees of the tenants of a queue, and of consumers that defeat their turns. */
@Tag("queues")
@Timeout(180)
class TenantOperatorTest {

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static Connection connection;
  private static Channel channel;
  private static ApiCalls api;
  private static CommandCalls quorate;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.startSteady(directory, Map.of());
    connection = nodes.connect(1);
    channel = connection.createChannel();
    channel.confirmSelect();
    api = new ApiCalls(nodes.api(2), "guest:guest");
    quorate = new CommandCalls(nodes.node(3));
  }

  @AfterAll
  static void stop() {
    connection.abort();
    nodes.close();
  }

  private static void declare(String queue, Map<String, Object> arguments) throws Exception {
    channel.queueDeclare(queue, true, false, false, arguments);
  }

  private static void publish(String queue, Map<String, Object> headers, int count)
      throws Exception {
    for (int i = 0; i < count; i++) {
      channel.basicPublish(
          "", queue, new BasicProperties.Builder().headers(headers).build(), new byte[1]);
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  private static String route(String queue, String rest) {
    return "quorate/v1/queues/%2F/" + queue + "/" + rest;
  }

  @Test
  void theLargestTenantsAreListedWithTheirCaps() throws Exception {
    declare(
        "capped",
        Map.of(
            "x-tenant-key", "header:customer",
            "x-tenant-max-unacked", 2,
            "x-tenant-max-length", 10));
    publish("capped", Map.of("customer", "large"), 2);
    channel.basicGet("capped", false);
    channel.basicGet("capped", false);
    publish("capped", Map.of("customer", "large"), 10);
    publish("capped", Map.of("customer", "sm\033all"), 3);
    publish("capped", Map.of(), 1);

    assertThat(quorate.succeed("queue tenants capped"))
        .doesNotContain("\033")
        .containsPattern(
            "TENANT READY UNACKED OLDEST HELD BY\\s+"
                + "large 10 2 \\d+[sm] tenant-max-unacked, tenant-max-length\\s+"
                + "sm\\S+all 3 0 \\d+[sm]\\s+"
                + "\\(without key\\) 1 0 \\d+[sm]");
    assertThat(quorate.succeed("queue tenants capped --limit 1")).contains("and 2 more tenants");
    assertThat(quorate.succeed("queue show capped")).doesNotContain("The queue is full");
    assertThat(api.status("GET", route("capped", "tenants?limit=101"))).isEqualTo(400);
    assertThat(api.status("GET", route("missing", "tenants"))).isEqualTo(404);
  }

  @Test
  void theSelectorOfEachTenantFindsAsManyMessagesAsItHas() throws Exception {
    declare("named", Map.of("x-tenant-key", "header:customer"));
    publish("named", Map.of("customer", 7), 2);
    publish("named", Map.of("customer", "7"), 1);
    publish("named", Map.of("customer", "ä&=b"), 4);
    publish("named", Map.of("customer", ""), 5);
    publish("named", Map.of("customer", "octets".getBytes(UTF_8)), 6);
    publish("named", Map.of("customer", new byte[] {-1, 0}), 7);
    publish("named", Map.of("customer", "x".repeat(300)), 1);
    declare("keyed", Map.of("x-tenant-key", "routing-key"));
    publish("keyed", Map.of(), 2);

    assertThat(followSelectors("named")).isEqualTo(5);
    assertThat(followSelectors("keyed")).isEqualTo(1);
  }

  /** Returns how many tenants have a selector. */
  private static int followSelectors(String queue) throws Exception {
    int followed = 0;
    for (JsonElement item : api.get(route(queue, "tenants")).getAsJsonArray("tenants")) {
      JsonObject tenant = item.getAsJsonObject();
      if (tenant.has("selector")) {
        String query =
            tenant.getAsJsonObject("selector").entrySet().stream()
                .map(
                    one ->
                        one.getKey() + "=" + URLEncoder.encode(one.getValue().getAsString(), UTF_8))
                .collect(Collectors.joining("&"));
        assertThat(api.get(route(queue, "messages?" + query)).getAsJsonArray("messages"))
            .as(query)
            .hasSize(tenant.get("ready").getAsInt());
        followed++;
      }
    }
    return followed;
  }

  @Test
  void aKeyThatNoMessageHasIsPointedOut() throws Exception {
    declare("misspelt", Map.of("x-tenant-key", "header:Customer"));
    publish("misspelt", Map.of("customer", "a"), 2);
    assertThat(quorate.succeed("queue tenants misspelt"))
        .contains("(without key)", "none of these messages has the tenant-key", "case-sensitive");

    publish("misspelt", Map.of("Customer", "a"), 1);
    assertThat(quorate.succeed("queue tenants misspelt --limit 1"))
        .contains("(without key)")
        .doesNotContain("case-sensitive");
  }

  @Test
  void aQueueWithoutTheKeySaysSo() throws Exception {
    declare("plain", Map.of());
    publish("plain", Map.of("customer", "a"), 1);
    assertThat(quorate.succeed("queue tenants plain")).contains("no tenant-key applies");
  }

  @Test
  void theDoctorNamesOnlyConsumersThatTakeAWholeBacklog() throws Exception {
    try (Connection workers = nodes.connect(2)) {
      for (String kind : List.of("own", "shared", "unfair", "automatic", "unlimited")) {
        declare(kind, kind.equals("unfair") ? Map.of() : Map.of("x-tenant-key", "routing-key"));
        Channel worker = workers.createChannel();
        if (kind.matches("automatic|own|shared")) {
          worker.basicQos(1, kind.equals("shared"));
        }
        worker.basicConsume(kind, kind.equals("automatic"), (tag, one) -> {}, tag -> {});
      }
      await(() -> findings().contains("on 'unlimited'"));

      assertThat(findings())
          .contains("user 'guest' at 127.0.0.1 on 'unlimited' in '/'", "on 'automatic' in '/'")
          .doesNotContain("on 'own'", "on 'shared'", "on 'unfair'");
    }
  }

  private static String findings() {
    return quorate.fail("doctor").replaceAll("\\s+", " ");
  }
}
