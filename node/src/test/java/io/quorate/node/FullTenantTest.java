package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each way into a queue meets a full tenant. The letter before a body's number is its tenant. */
@Tag("queues")
@Timeout(120)
class FullTenantTest extends ThreeNodeFixture {

  private void declareCapped(String queue, Map<String, Object> more) throws Exception {
    Map<String, Object> arguments = new HashMap<>(more);
    arguments.putAll(Map.of("x-tenant-key", "header:customer", "x-tenant-max-length", 2));
    declare(queue, arguments, List.of());
  }

  private static Map<String, Object> deadLettersTo(String queue, String key, Object value) {
    return Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue, key, value);
  }

  private static void send(Channel on, String queue, String bodies) throws Exception {
    for (String body : bodies.split(" ", -1)) {
      Map<String, Object> headers = Map.of("customer", body.substring(0, 1));
      on.basicPublish(
          "", queue, new BasicProperties.Builder().headers(headers).build(), body.getBytes(UTF_8));
    }
  }

  private boolean put(String queue, String bodies) throws Exception {
    send(channel, queue, bodies);
    return channel.waitForConfirms(60_000);
  }

  private List<String> take(String queue, int count) throws Exception {
    List<String> bodies = new ArrayList<>();
    await(
        () -> {
          GetResponse next = channel.basicGet(queue, true);
          return next != null
              && bodies.add(new String(next.getBody(), UTF_8))
              && bodies.size() == count;
        });
    return bodies;
  }

  private void awaitCount(String queue, int count) {
    await(() -> channel.messageCount(queue) == count);
  }

  private int shardOf(String queue) {
    return Integer.parseInt(
        quorate.succeed("queue show " + queue).replaceAll("(?s).*Shard: (\\d+).*", "$1"));
  }

  @Test
  void aMoveSkipsWhatDoesNotFitAndGoesOn() throws Exception {
    declareCapped("moved", Map.of());
    declare("parked", Map.of(), List.of());
    put("moved", "a0");
    put("parked", "a1 a2 a3 b1 a4 c1");

    assertThat(quorate.fail("message move parked moved --all"))
        .contains("moved 3 messages", "skipped position 2: its tenant is full in queue 'moved'");
    assertThat(drain("moved")).containsExactlyInAnyOrder("a0", "a1", "b1", "c1");
    assertThat(drain("parked")).containsExactly("a2", "a3", "a4");
  }

  @Test
  void aRefusedMessageBecomesADeadLetterWhoseRetryPassesTheFullTenant() throws Exception {
    declare("overflown", Map.of(), List.of());
    declareCapped("retried", deadLettersTo("overflown", "x-overflow", "reject-publish-dlx"));
    assertThat(quorate.succeed("queue show retried")).doesNotContain("neither max-length");
    assertThat(put("retried", "b1 b2 a1 a2 a3 a4 b3")).isFalse();
    awaitCount("overflown", 3);
    assertThat(take("retried", 1)).containsExactly("b1");

    assertThat(quorate.fail("message retry overflown --all")).contains("retried 1 message");
    assertThat(drain("retried")).containsExactlyInAnyOrder("a1", "a2", "b2", "b3");
    assertThat(drain("overflown")).containsExactly("a3", "a4");
  }

  @Test
  void aMoveInTheBackgroundTakesTheOthersFirstAndThenWaits() throws Exception {
    declareCapped("filled", Map.of());
    declare("emptied", Map.of(), List.of());
    put("emptied", "a1 a2 a3 a4 b1");
    CompletableFuture<?> moved =
        CompletableFuture.runAsync(() -> quorate.succeed("queue move-messages emptied filled"));

    awaitCount("filled", 3);
    assertThat(take("filled", 5)).containsSubsequence("a1", "a2", "a3", "a4").contains("b1");
    moved.join();
  }

  @Test
  void aShovelLetsTheOthersPassAndKeepsTheOrderOfTheFullTenant() throws Exception {
    declareCapped("shoveled", Map.of());
    declare("heap", Map.of(), List.of());
    put("heap", "a1 a2 a3 b1 a4 c1 a5");
    quorate.succeed(
        "bridge set heap src-uri=amqp:// src-queue=heap dest-uri=amqp:// dest-queue=shoveled");

    awaitCount("shoveled", 4);
    assertThat(take("shoveled", 7))
        .containsSubsequence("a1", "a2", "a3", "a4", "a5")
        .contains("b1", "c1");
    quorate.succeed("bridge delete heap");
    assertThat(channel.messageCount("heap") + channel.messageCount("shoveled")).isZero();
  }

  @Test
  void aRestoreExceedsTheCapAndHoldsUpNobody() throws Exception {
    declareCapped("restored", Map.of());
    put("restored", "a1 a2 b1");
    quorate.succeed("queue purge restored");
    put("restored", "a3 a4");

    quorate.succeed("trash restore restored");
    awaitCount("restored", 5);
    assertThat(put("restored", "a5")).isFalse();
  }

  @Test
  void aTransactionOfAnotherShardIsRefused() throws Exception {
    declareCapped("remote", Map.of());
    declare("home", Map.of(), numbers(2));
    if (shardOf("home") == shardOf("remote")) {
      quorate.succeed("queue move home " + (shardOf("remote") + 1) % 3);
    }
    Channel worker = connection.createChannel();
    worker.txSelect();
    worker.basicAck(worker.basicGet("home", false).getEnvelope().getDeliveryTag(), false);
    send(worker, "remote", "a1 b1 b2");
    worker.txCommit();

    worker.basicAck(worker.basicGet("home", false).getEnvelope().getDeliveryTag(), false);
    send(worker, "remote", "a2 a3");
    assertThatThrownBy(worker::txCommit).hasStackTraceContaining("PRECONDITION_FAILED");
    assertThat(drain("remote")).containsExactlyInAnyOrder("a1", "b1", "b2");
  }

  @Test
  void aDeadLetterGoesToTheTrashOrWaitsAsItsStrategySays() throws Exception {
    declareCapped("dead", Map.of());
    put("dead", "a1 a2");
    declare("lossy", deadLettersTo("dead", "x-message-ttl", 0), List.of());
    put("lossy", "a3");
    await(() -> entries("lossy").toString().contains("dead_letter_refused"));

    Map<String, Object> keeping = new HashMap<>(deadLettersTo("dead", "x-message-ttl", 0));
    keeping.put("x-dead-letter-strategy", "at-least-once");
    declare("keeping", keeping, List.of());
    put("keeping", "a4 b1");
    awaitCount("dead", 3);
    assertThat(take("dead", 4)).containsExactlyInAnyOrder("a1", "a2", "b1", "a4");
  }
}
