package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Queues in which RabbitMQ would drop messages for something that a running migration does. */
record FragileQueues(RabbitMq rabbitMq, ManagedBroker quorate, String vhost) {
  private static final Duration LIMIT = Duration.ofSeconds(120);
  private static final int BATCH = 20;

  void assertAnAutoDeleteQueueOutlivesTheMigrationsConnection() throws Exception {
    ManagedBroker rabbit = ManagedBroker.of(rabbitMq);
    try (Connection there = rabbit.connect(vhost);
        Connection here = quorate.connect(vhost)) {
      Channel old = there.createChannel();
      List<String> got = new CopyOnWriteArrayList<>();
      AtomicInteger sent = new AtomicInteger();
      String oldConsumer = listen(old, got);
      listen(here.createChannel(), got);
      await("the migration consumes", () -> old.consumerCount("listener") == 2);
      old.basicCancel(oldConsumer);
      sendUntilBound(old, sent, "quorate.migration.listener.reserve");
      await("all has arrived", () -> Set.copyOf(got).size() == sent.get());
      assertThat(got).doesNotHaveDuplicates();
      assertThat(status()).doesNotContain("is auto-delete");

      failTheBridges();
      sendUntilBound(old, sent, "listener");
      await("all has arrived after the failure", () -> Set.copyOf(got).size() == sent.get());
      // Nothing shows whether a message went through the default exchange meanwhile.
      await("the deletion is named", () -> status().contains("is auto-delete"));
    }
  }

  private void failTheBridges() throws Exception {
    rabbitMq.evaluate(
        "[exit(proplists:get_value(channel_pid, C), kill) || C <- rabbit_amqqueue:consumers_all(<<\"%s\">>),"
                .formatted(vhost)
            + " proplists:get_value(consumer_tag, C) =:= <<\"quorate-migration\">>].");
  }

  void assertABacklogFollowsAConsumerThatMovesBack() throws Exception {
    try (Connection there = ManagedBroker.of(rabbitMq).connect(vhost);
        Connection here = quorate.connect(vhost)) {
      Channel old = there.createChannel();
      Channel fresh = here.createChannel();
      List<String> got = new CopyOnWriteArrayList<>();
      old.queueDeclare("back", false, false, true, null);
      fresh.queueDeclare("back", false, false, true, null);
      fresh.basicConsume("back", false, (tag, one) -> {}, tag -> {});
      for (int i = 0; i < BATCH; i++) {
        send(fresh, "", "back", i);
      }
      old.basicConsume(
          "back", true, (tag, one) -> got.add(new String(one.getBody(), UTF_8)), tag -> {});
      await(
          "the migration keeps both copies",
          () -> old.consumerCount("back") == 2 && fresh.consumerCount("back") == 2);
      fresh.close();
      await("the backlog has followed", () -> Set.copyOf(got).size() == BATCH);
    }
  }

  /** Ends the migration. */
  void assertUncountedLossesHoldTheFinishBack() throws Exception {
    try (Connection there = ManagedBroker.of(rabbitMq).connect(vhost);
        Connection here = quorate.connect(vhost)) {
      Channel old = there.createChannel();
      List<String> got = new CopyOnWriteArrayList<>();
      String oldConsumer = listen(old, got);
      listen(here.createChannel(), got);
      await("the migration consumes", () -> old.consumerCount("listener") == 2);
      old.basicCancel(oldConsumer);
      String direct = "amq.rabbitmq.reply-to";
      old.basicConsume(direct, true, (tag, one) -> {}, tag -> {});
      old.basicPublish(
          "", "listener", new AMQP.BasicProperties.Builder().replyTo(direct).build(), new byte[1]);
      await("the lost reply is named", () -> status().contains("direct reply-to"));
      sendUntilBound(old, new AtomicInteger(), "quorate.migration.listener.reserve");
      // Afterwards this one looks like a queue that was deleted, and that a client has declared
      // anew.
      for (Channel channel : List.of(old, here.createChannel())) {
        channel.queueDeclare("both", false, false, true, null);
        channel.basicConsume("both", true, (tag, one) -> {}, tag -> {});
      }
      await("the migration consumes both", () -> old.consumerCount("both") == 2);
      failTheBridges();
      for (String queue : List.of("listener", "both")) {
        String loss = "'%s' in vhost '%s' is auto-delete".formatted(queue, vhost);
        await(queue + " is named", () -> status().contains(loss));
      }
    }
    quorate.call("POST", "migration/finish", "{'force':true}");
    await("the finish waits", () -> status().contains("finish --now"));
    quorate.call("POST", "migration/finish", "{'now':true}");
    await("it has ended", () -> status().contains("\"finished\""));
    assertThat(status()).contains("does not balance", "direct reply-to", "is auto-delete");
  }

  private static String listen(Channel channel, List<String> got) throws Exception {
    channel.queueDeclare("listener", false, false, true, null);
    channel.queueBind("listener", "amq.direct", "heard");
    return channel.basicConsume(
        "listener", true, (tag, one) -> got.add(new String(one.getBody(), UTF_8)), tag -> {});
  }

  private void sendUntilBound(Channel channel, AtomicInteger sent, String queue) {
    await(
        "the binding leads to " + queue,
        () -> {
          for (int i = 0; i < BATCH; i++) {
            send(channel, "amq.direct", "heard", sent.getAndIncrement());
          }
          List<JsonObject> bindings =
              ManagedBroker.of(rabbitMq).list("exchanges/" + vhost + "/amq.direct/bindings/source");
          return bindings.size() == 1
              && bindings.get(0).get("destination").getAsString().equals(queue);
        });
  }

  /** Both copies are full when a consumer begins in RabbitMQ. */
  void assertAPushDisplacesNothing() throws Exception {
    try (Connection there = ManagedBroker.of(rabbitMq).connect(vhost);
        Connection here = quorate.connect(vhost)) {
      Channel old = there.createChannel();
      Channel fresh = here.createChannel();
      for (Channel channel : List.of(old, fresh)) {
        channel.queueDeclare("tight", true, false, false, Map.of("x-max-length-bytes", 2 * BATCH));
      }
      for (int i = 0; i < 2 * BATCH; i++) {
        send(i < BATCH ? old : fresh, "", "tight", 10 + i);
      }
      List<String> got = new CopyOnWriteArrayList<>();
      old.basicQos(1);
      old.basicConsume(
          "tight", false, (tag, one) -> got.add(new String(one.getBody(), UTF_8)), tag -> {});
      await("the push waits", () -> status().contains("would drop its oldest message"));
      old.basicConsume(
          "tight", true, (tag, one) -> got.add(new String(one.getBody(), UTF_8)), tag -> {});
      await("both backlogs have arrived", () -> Set.copyOf(got).size() == 2 * BATCH);
      old.basicAck(1, false);
    }
  }

  private static void send(Channel channel, String exchange, String key, int number)
      throws Exception {
    channel.confirmSelect();
    channel.basicPublish(exchange, key, null, String.valueOf(number).getBytes(UTF_8));
    channel.waitForConfirmsOrDie(LIMIT.toMillis());
  }

  private String status() throws Exception {
    return quorate.call("GET", "migration", "").toString();
  }

  private void await(String what, Callable<Boolean> condition) {
    Await.until(what, LIMIT, condition, this::status);
  }
}
