package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("metrics")
@Timeout(240)
class DiskFiguresTest extends NodeFixture {

  private static final String ORDERS = "orders\033";

  @Test
  void theStatusAndTheMetricsNameTheLargestOfManyQueues() throws Exception {
    settings.put("node.leads", "1"); // All queues have to be in one replica.
    start();
    try (Connection connection = connect();
        Channel channel = connection.createChannel()) {
      // A replica lists fewer queues than these.
      for (int i = 0; i < 300; i++) {
        channel.queueDeclare("small-" + i, true, false, false, null);
        channel.queueBind("small-" + i, "amq.fanout", "");
      }
      channel.queueDeclare("events", true, false, false, Map.of("x-queue-type", "stream"));
      channel.confirmSelect();
      channel.basicPublish("amq.fanout", "", null, body("x"));
      channel.basicPublish("", "events", null, new byte[1 << 20]);
      channel.waitForConfirmsOrDie(30_000);
    }
    fill(ORDERS, 2, 1 << 20);

    String row = "quorate_disk_queue_bytes{queue=\"orders\\\\u001b\",vhost=\"/\"} 2097";
    awaitAsserted(
        () -> assertThat(get("/metrics").body()).contains(row, "quorate_disk_full_seconds "));
    String ofCommand = new CommandCalls(node).succeed("cluster status --output json");
    for (String json : List.of(ofCommand, callApi("GET", "quorate/v1/cluster", "").body())) {
      JsonObject status = JsonParser.parseString(json).getAsJsonObject();
      assertThat(status.getAsJsonArray("unknown_disks")).isEmpty();
      JsonObject disk = status.getAsJsonArray("disks").get(0).getAsJsonObject();
      assertThat(disk.get("queue_bytes").getAsLong()).isBetween(3L << 20, 4L << 20);
      assertThat(disk.getAsJsonArray("queues").asList())
          .extracting(queue -> queue.getAsJsonObject().get("name").getAsString())
          .hasSize(5)
          .startsWith(ORDERS, "events");
    }
  }
}
