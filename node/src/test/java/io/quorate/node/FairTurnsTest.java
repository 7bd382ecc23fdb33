package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tenants and caps with a real client. The letter before a body's number names its tenant. */
@Tag("queues")
@Timeout(120)
class FairTurnsTest extends ThreeNodeFixture {
  private static final String KEY = "x-tenant-key";
  private static final String BY_CUSTOMER = "header:customer";

  private void declare(String queue, Map<String, Object> arguments) throws Exception {
    declare(queue, arguments, List.of());
  }

  private boolean put(String queue, BasicProperties.Builder properties, String bodies)
      throws Exception {
    for (String body : bodies.split(" ", -1)) {
      channel.basicPublish(
          "",
          queue,
          properties.headers(Map.of("customer", body.substring(0, 1))).build(),
          body.getBytes(UTF_8));
    }
    return channel.waitForConfirms(60_000);
  }

  private void put(String queue, String bodies) throws Exception {
    assertThat(put(queue, new BasicProperties.Builder(), bodies)).isTrue();
  }

  /** Gets and acks one message after the other, until the queue has none. */
  private String take(String queue) throws Exception {
    List<String> bodies = new ArrayList<>();
    for (GetResponse next; (next = channel.basicGet(queue, false)) != null; ) {
      bodies.add(new String(next.getBody(), UTF_8));
      channel.basicAck(next.getEnvelope().getDeliveryTag(), false);
    }
    return String.join(" ", bodies);
  }

  private int shardOf(String queue) {
    return Integer.parseInt(
        quorate.succeed("queue show " + queue).replaceAll("(?s).*Shard: (\\d+).*", "$1"));
  }

  /** At least one of the two transfers changes the leader. */
  private void changeLeader(String queue) throws Exception {
    int shard = shardOf(queue);
    for (int node = 2; node <= 3; node++) {
      quorate.succeed("shard transfer-leader " + shard + " " + node);
      awaitAsserted(() -> quorate.succeed("queue show " + queue));
    }
  }

  private static String next(BlockingQueue<Delivery> received) throws Exception {
    return new String(received.take().getBody(), UTF_8);
  }

  @Test
  void aPolicyHelpsDuringAFloodAndCanBeTakenBack() throws Exception {
    declare("flooded", Map.of(), numbers(3));
    quorate.succeed("policy set flooded ^flooded$ tenant-key=header:customer tenant-max-length=2");
    await(() -> api.get("queues/%2F/flooded").toString().contains(BY_CUSTOMER));
    put("flooded", "a1 a2 b1");
    assertThat(take("flooded")).isEqualTo("0 a1 b1 1 a2 2");

    put("flooded", "a1 a2 b1");
    api.succeed("DELETE", "policies/%2F/flooded", "");
    await(() -> put("flooded", new BasicProperties.Builder(), "a3"));
    assertThat(take("flooded")).isEqualTo("a1 a2 b1 a3");
  }

  @Test
  void aWorkerGetsTheTenantWithTheFewestJobsAtWork() throws Exception {
    declare("shared", Map.of(KEY, BY_CUSTOMER));
    put("shared", "a1 a2 a3 b1 b2 b3");
    GetResponse slow = channel.basicGet("shared", false);
    assertThat(take("shared")).isEqualTo("b1 b2 b3 a2 a3");
    channel.basicAck(slow.getEnvelope().getDeliveryTag(), false);
  }

  @Test
  void aFullTenantGetsNacksUnderAnyLeaderAndTheOthersGoOn() throws Exception {
    declare("full", Map.of(KEY, BY_CUSTOMER, "x-tenant-max-length", 2));
    assertThat(put("full", new BasicProperties.Builder(), "a1 a2 a3")).isFalse();
    changeLeader("full");
    assertThat(put("full", new BasicProperties.Builder(), "a4")).isFalse();
    put("full", "b1");
    GetResponse first = channel.basicGet("full", false);
    put("full", "a5");
    channel.basicAck(first.getEnvelope().getDeliveryTag(), false);
    assertThat(take("full")).isEqualTo("b1 a2 a5");
  }

  @Test
  void theCapsOnUnackedMessagesHoldThroughAFailoverAndAMove() throws Exception {
    declare("capped", Map.of(KEY, BY_CUSTOMER, "x-tenant-max-unacked", 1, "x-max-unacked", 3));
    BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();
    try (Connection other = nodes.connect(2)) {
      Channel worker = other.createChannel();
      worker.basicConsume("capped", false, (tag, one) -> received.add(one), tag -> {});
      put("capped", "a1 a2 a3 b1 b2");
      assertThat(List.of(next(received), next(received))).containsExactly("a1", "b1");
      changeLeader("capped");
      quorate.succeed("queue move capped " + (shardOf("capped") + 1) % 3);

      put("capped", "c1 d1");
      assertThat(next(received)).isEqualTo("c1");
      assertThat(take("capped")).isEmpty();
      worker.basicAck(2, false);
      assertThat(next(received)).isEqualTo("b2");
      worker.basicAck(3, false);
      assertThat(next(received)).isEqualTo("d1");
      worker.basicAck(1, false);
      assertThat(next(received)).isEqualTo("a2");
      assertThat(channel.messageCount("capped")).isEqualTo(1);
    }
  }

  @Test
  void eachTenantHasARateOfItsOwn() throws Exception {
    declare("paced", Map.of(KEY, BY_CUSTOMER, "x-tenant-max-delivery-rate", 2));
    put("paced", "a1 a2 a3 b1");
    long start = System.nanoTime();
    assertThat(consume("paced", 4, Map.of())).containsExactly("a1", "b1", "a2", "a3");
    assertThat(System.nanoTime() - start).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(940));
  }

  @Test
  void prioritiesComeFirstAndARetryHoldsNoPlace() throws Exception {
    declare(
        "ranked",
        Map.of(
            KEY,
            BY_CUSTOMER,
            "x-max-priority",
            5,
            "x-tenant-max-unacked",
            1,
            "x-delayed-retry-type",
            "all",
            "x-delayed-retry-min",
            3_600_000));
    put("ranked", "a1 a2 a3 b1");
    channel.basicReject(channel.basicGet("ranked", false).getEnvelope().getDeliveryTag(), true);
    put("ranked", new BasicProperties.Builder().priority(3), "c1 c2");
    assertThat(take("ranked")).isEqualTo("c1 c2 b1 a2 a3");
  }

  @Test
  void messagesFindTheirTenantsOnEachWayIntoAQueue(@TempDir Path backup) throws Exception {
    String fair = "a1 b1 a2 a3";
    declare("target", Map.of(KEY, BY_CUSTOMER));
    declare(
        "expiring",
        Map.of(
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "target"));
    put("expiring", "a1 a2 a3 b1");
    await(() -> channel.messageCount("target") == 4);
    assertThat(take("target")).as("dead letters").isEqualTo(fair);

    declare("source", Map.of());
    put("source", "a1 a2 a3 b1");
    quorate.succeed("cluster backup " + backup);
    quorate.succeed("message move source target --all");
    await(() -> channel.messageCount("target") == 4);
    assertThat(take("target")).as("moved messages").isEqualTo(fair);

    quorate.succeed("backup restore " + backup + " source --to target");
    assertThat(take("target")).as("messages of a backup").isEqualTo(fair);

    put("target", "a1 a2 a3 b1");
    quorate.succeed("queue purge target");
    quorate.succeed("trash restore target");
    await(() -> channel.messageCount("target") == 4);
    assertThat(take("target")).as("messages of the trash").isEqualTo(fair);
  }

  @Test
  void aDeclarationWithTenantsThatCannotWorkIsRefused() throws Exception {
    for (Map<String, Object> arguments :
        List.<Map<String, Object>>of(
            Map.of(KEY, BY_CUSTOMER, "x-message-groups", true),
            Map.of(KEY, BY_CUSTOMER, "x-last-value", true),
            Map.of(KEY, BY_CUSTOMER, "x-queue-type", "stream"))) {
      Channel own = connection.createChannel();
      assertThatThrownBy(() -> own.queueDeclare("refused", true, false, false, arguments))
          .hasStackTraceContaining("invalid arg 'x-tenant-key'");
    }
  }
}
