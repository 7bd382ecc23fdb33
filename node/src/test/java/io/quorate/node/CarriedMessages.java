package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.quorate.node.Way.Login;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** One rule of {@link SameRulesTest} through one {@link Carrier}. */
record CarriedMessages(Carrier carrier, Login guest, Channel channel, String from, String to) {

  interface Check {
    void run(CarriedMessages test) throws Exception;
  }

  record Rule(String name, Set<Carrier> carriers, Check check) {}

  private static final Set<Carrier> ALL = EnumSet.allOf(Carrier.class);
  private static final Set<Carrier> COMMANDS = EnumSet.complementOf(EnumSet.of(Carrier.SHOVEL));
  private static final Set<Carrier> OF_QUEUES = EnumSet.complementOf(EnumSet.of(Carrier.REPLAY));
  private static final Set<Carrier> MOVES = EnumSet.of(Carrier.MESSAGE_MOVE, Carrier.MOVE_MESSAGES);

  static final List<Rule> RULES =
      List.of(
          new Rule("rights", ALL, CarriedMessages::needsRights),
          new Rule("exclusive queue", COMMANDS, CarriedMessages::exclusiveQueueIsRefused),
          new Rule("room: reject-publish", ALL, test -> test.fullQueueStopsIt("reject-publish")),
          new Rule("room: drop-head", COMMANDS, test -> test.fullQueueStopsIt("drop-head")),
          new Rule("room: as a publisher", Set.of(Carrier.SHOVEL), CarriedMessages::dropsTheOldest),
          new Rule("deduplication", ALL, CarriedMessages::onlyAShovelHasDuplicates),
          new Rule("quota", ALL, CarriedMessages::onlyACopyNeedsQuota),
          new Rule("origin of a dead letter", OF_QUEUES, CarriedMessages::onlyATrueOriginCounts),
          new Rule("no consumer", MOVES, CarriedMessages::pausedAutoDeleteQueueGivesAndStays),
          new Rule(
              "later messages", Set.of(Carrier.MOVE_MESSAGES), CarriedMessages::laterMessagesStay));

  void needsRights() throws Exception {
    declare(Map.of());
    publish(from, Map.of(), "1");
    assertStops("writer", "read access to queue");
    assertStops("reader", "write access to exchange");
    if (carrier == Carrier.SHOVEL) {
      carry("sender");
    } else {
      assertStops("sender", "write access to queue");
      carry("guest");
    }
    assertHas(to, "1");
  }

  void exclusiveQueueIsRefused() throws Exception {
    declare(Map.of());
    channel.queueDelete(to);
    channel.queueDeclare(to, false, true, false, null);
    publish(from, Map.of(), "1");
    assertStops("guest", "exclusive access");
    assertHas(to);
  }

  void fullQueueStopsIt(String overflow) throws Exception {
    declare(Map.of("x-max-length", 3, "x-overflow", overflow));
    publish(to, Map.of(), "old");
    publish(from, Map.of(), "1", "2", "3", "4", "5");
    assertStops("guest", "");
    if (carrier != Carrier.REPLAY) {
      assertHas(from, "3", "4", "5");
    }
    assertHas(to, "old", "1", "2");
  }

  void dropsTheOldest() throws Exception {
    declare(Map.of("x-max-length", 2));
    publish(from, Map.of(), "1", "2", "3");
    carry("guest");
    assertHas(to, "2", "3");
  }

  void onlyAShovelHasDuplicates() throws Exception {
    declare(Map.of("x-message-deduplication", true));
    publish(from, Map.of("x-deduplication-header", "k"), "1", "2");
    carry("guest");
    assertThat(channel.messageCount(to)).isEqualTo(carrier == Carrier.SHOVEL ? 1 : 2);
  }

  void onlyACopyNeedsQuota() throws Exception {
    declare(Map.of());
    publish(from, Map.of("x-deduplication-header", "k"), "1");
    guest.http("PUT", "vhost-limits/%2F/max-bytes", Map.of("value", 1));
    try {
      if (carrier == Carrier.REPLAY) {
        assertStops("guest", "had no effect");
        assertHas(to);
      } else {
        carry("guest");
        assertHas(to, "1");
      }
    } finally {
      guest.http("DELETE", "vhost-limits/%2F/max-bytes", Map.of());
    }
  }

  void onlyATrueOriginCounts() throws Exception {
    String origin = from + ".origin";
    declare(Map.of());
    channel.queueDeclare(
        origin,
        true,
        false,
        false,
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", from));
    publish(origin, Map.of(), "dead");
    channel.basicReject(channel.basicGet(origin, false).getEnvelope().getDeliveryTag(), false);
    publish(from, Map.of("x-death", List.of(Map.of("queue", origin))), "forged");
    awaitCount(from, 2);

    carry("guest");
    assertThatThrownBy(() -> guest.command(List.of("message", "retry", to, "--all")))
        .hasMessageContaining("skipped 1 message");
    assertHas(origin, "dead");
    assertHas(to, "forged");
  }

  void pausedAutoDeleteQueueGivesAndStays() throws Exception {
    channel.queueDeclare(from, true, false, true, null);
    channel.queueDeclare(to, true, false, false, null);
    publish(from, Map.of(), "1");
    guest.command(List.of("queue", "pause", from));
    carry("guest");
    assertHas(to, "1");
    assertHas(from);
  }

  /** The shovel waits for room and restarts, and a consumer takes one of the chosen messages. */
  void laterMessagesStay() throws Exception {
    String shovel = "Move%20from%20" + from;
    declare(Map.of("x-max-length", 1));
    publish(from, Map.of("x-delay", 3_600_000), "delayed");
    publish(from, Map.of(), "1", "2", "3", "beyond the limit");
    guest.http("POST", "quorate/v1/queues/%2F/" + from + "/move", Map.of("to", to, "limit", 3));
    awaitCount(to, 1);
    assertThat(channel.basicGet(from, true).getBody()).asString(UTF_8).isEqualTo("2");
    publish(from, Map.of(), "later");
    guest.http("DELETE", "shovels/vhost/%2F/" + shovel + "/restart", Map.of());
    assertThat(channel.basicGet(to, true).getBody()).asString(UTF_8).isEqualTo("1");
    awaitNoBridge();
    assertHas(to, "3");
    assertHas(from, "beyond the limit", "later");
  }

  // ---- steps

  /** The source drops a message at its first requeue that counts. */
  private void declare(Map<String, Object> ofTarget) throws Exception {
    channel.queueDeclare(
        from,
        true,
        false,
        false,
        carrier == Carrier.REPLAY
            ? Map.of("x-queue-type", "stream")
            : Map.of("x-delivery-limit", 0));
    channel.queueDeclare(to, true, false, false, ofTarget);
  }

  private void publish(String queue, Map<String, Object> headers, String... bodies)
      throws Exception {
    for (String body : bodies) {
      channel.basicPublish(
          "", queue, new BasicProperties.Builder().headers(headers).build(), body.getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  private void carry(String user) throws Exception {
    carrier.carry(new Login(guest.node(), user), from, to);
  }

  private void assertStops(String user, String why) throws Exception {
    assertThatThrownBy(() -> carry(user)).isInstanceOf(IOException.class).hasMessageContaining(why);
    awaitNoBridge();
  }

  private void awaitNoBridge() throws Exception {
    while (guest.http("GET", "shovels", Map.of()).contains(from)) {
      Thread.sleep(20); // the test has a timeout
    }
  }

  private void awaitCount(String queue, int count) throws Exception {
    while (channel.messageCount(queue) < count) {
      Thread.sleep(10); // the test has a timeout
    }
  }

  private void assertHas(String queue, String... bodies) throws Exception {
    awaitCount(queue, bodies.length);
    List<String> found = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(queue, true)) != null; ) {
      found.add(new String(got.getBody(), UTF_8));
    }
    assertThat(found).as(queue).containsExactly(bodies);
  }
}
