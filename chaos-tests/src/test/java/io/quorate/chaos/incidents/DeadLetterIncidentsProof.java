package io.quorate.chaos.incidents;

import static com.rabbitmq.client.MessageProperties.PERSISTENT_BASIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Incidents with messages that expire into other queues. */
class DeadLetterIncidentsProof {

  @Test
  void retryTakenForCycle() throws Exception {
    Replay.run(
        "retry-taken-for-cycle",
        replay -> {
          int tasks = 10_000;
          int attempts = 10;
          replay.declare("work");
          replay.declare(
              Map.of(
                  "x-queue-type", "quorum",
                  "x-message-ttl", 1_000,
                  "x-dead-letter-exchange", "",
                  "x-dead-letter-routing-key", "work",
                  "x-dead-letter-strategy", "at-least-once",
                  "x-overflow", "reject-publish"),
              List.of("delay"));
          Set<Integer> done = ConcurrentHashMap.newKeySet();
          try (Connection publisher = replay.connect(1);
              Connection worker = replay.connect(2)) {
            Channel in = worker.createChannel();
            Channel retries = publisher.createChannel();
            in.basicQos(200);
            in.basicConsume(
                "work",
                (tag, task) -> {
                  ByteBuffer body = ByteBuffer.wrap(task.getBody());
                  int attempt = body.getInt(Integer.BYTES) + 1;
                  if (attempt == attempts) {
                    done.add(body.getInt(0));
                  } else {
                    // As in Celery, the retry keeps all headers, and so also x-death.
                    body.putInt(Integer.BYTES, attempt);
                    retries.basicPublish("", "delay", task.getProperties(), body.array());
                  }
                  in.basicAck(task.getEnvelope().getDeliveryTag(), false);
                },
                tag -> {});
            Channel out = publisher.createChannel();
            ByteBuffer body = ByteBuffer.allocate(10_000);
            for (int task = 0; task < tasks; task++) {
              out.basicPublish("", "delay", PERSISTENT_BASIC, body.putInt(0, task).array());
            }
            replay.await(
                "each task has had its tenth attempt",
                () -> done.size() == tasks,
                () -> done.size() + " have");
            replay.awaitEmpty("work");
          }
          replay.awaitEmpty("delay");
          replay.expectDiskToShrink("in the end", 500);
        });
  }

  @Test
  void restartDuringMassExpiry() throws Exception {
    Replay.run(
        "restart-during-mass-expiry",
        replay -> {
          int count = 200_000;
          List<String> sources = BacklogIncidentsProof.names(2);
          replay.declare("dead");
          replay.declare(
              Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"), sources);
          publishExpiring(replay, sources, count);
          replay.await("the expiry has begun", () -> replay.queue("dead").ready() > 10_000);
          assertThat(replay.queue("dead").ready()).as("it is under way").isLessThan(count);
          replay.restart(1, 2, 3);

          Set<Integer> expired = ConcurrentHashMap.newKeySet();
          AtomicInteger deliveries = new AtomicInteger();
          try (Connection connection = replay.connect(1)) {
            connection
                .createChannel()
                .basicConsume(
                    "dead",
                    true,
                    (tag, letter) -> {
                      deliveries.incrementAndGet();
                      Object reason =
                          letter.getProperties().getHeaders().get("x-first-death-reason");
                      if (String.valueOf(reason).equals("expired")) {
                        expired.add(ByteBuffer.wrap(letter.getBody()).getInt());
                      }
                    },
                    tag -> {});
            replay.await(
                "all have arrived", () -> expired.size() == count, () -> expired.size() + " have");
            sources.forEach(replay::awaitEmpty);
            replay.awaitEmpty("dead");
          }
          replay.say("%d came twice", deliveries.get() - count);
        });
  }

  /** All messages expire at random moments of the same ten seconds. */
  private static void publishExpiring(Replay replay, List<String> queues, int count)
      throws Exception {
    Random random = new Random(1);
    long firstExpiryMs = System.currentTimeMillis() + 30_000;
    try (Connection connection = replay.connect(1)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (int number = 0; number < count; number++) {
        long leftMs = Math.max(0, firstExpiryMs - System.currentTimeMillis());
        AMQP.BasicProperties properties =
            PERSISTENT_BASIC.builder().expiration("" + (leftMs + random.nextInt(10_000))).build();
        byte[] body = ByteBuffer.allocate(100).putInt(number).array();
        channel.basicPublish("", queues.get(number % queues.size()), properties, body);
      }
      channel.waitForConfirmsOrDie(Replay.PATIENCE.toMillis());
    }
  }
}
