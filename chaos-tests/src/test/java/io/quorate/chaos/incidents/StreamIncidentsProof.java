package io.quorate.chaos.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.Message;
import org.apache.qpid.protonj2.client.Sender;
import org.apache.qpid.protonj2.client.Tracker;
import org.junit.jupiter.api.Test;

/** Incidents with the retention of streams. */
class StreamIncidentsProof {
  private static final int BODY_BYTES = 10_000;

  @Test
  void streamSizeLimitIgnored() throws Exception {
    Replay.run(
        "stream-size-limit-ignored",
        replay -> {
          int limitBytes = 200_000_000;
          replay.declare(
              Map.of("x-queue-type", "stream", "x-stream-max-segment-size-bytes", 50_000_000),
              List.of("events"));
          BulkClient.publish(replay.cluster, 1, "events", new Messages(0, 200_000, BODY_BYTES));
          new HttpApi(replay.cluster, 1).setPolicy("events", "max-length-bytes", limitBytes);
          replay.expectDiskToShrink("after the policy", 500);
          replay.restart(2);
          Messages more = new Messages(200_000, 100_000, BODY_BYTES);
          BulkClient.publish(replay.cluster, 1, "events", more);
          replay.expectDiskToShrink("after another gigabyte", 500);
          int end = more.first() + more.count();
          int kept = end - readFromFirst(replay, "events", end, delivery -> {});
          replay.say("the stream has its last %d messages", kept);
          assertThat(kept).isGreaterThan(limitBytes / BODY_BYTES / 2);
        });
  }

  @Test
  void producerClockInWrongUnit() throws Exception {
    Replay.run(
        "producer-clock-in-wrong-unit",
        replay -> {
          long nowMs = System.currentTimeMillis() / 1_000 * 1_000;
          Map<String, Long> stamps =
              Map.of("past", 1_800_000_000L, "future", nowMs + Duration.ofDays(3_650).toMillis());
          int old = 5_000;
          int end = old + 500;
          replay.declare(
              Map.of("x-queue-type", "stream", "x-max-age", "45s"), List.copyOf(stamps.keySet()));
          long began = System.nanoTime();
          for (String stream : stamps.keySet()) {
            send(replay, stream, stamps.get(stream), new Messages(0, old, BODY_BYTES));
          }
          Await.pause(Duration.ofSeconds(20).minusNanos(System.nanoTime() - began));
          for (String stream : stamps.keySet()) {
            Consumer<Delivery> hasItsStamp =
                one -> assertThat(one.getProperties().getTimestamp()).hasTime(stamps.get(stream));
            assertThat(readFromFirst(replay, stream, old, hasItsStamp)).isZero();
          }
          Await.pause(Duration.ofSeconds(100).minusNanos(System.nanoTime() - began));
          for (String stream : stamps.keySet()) {
            send(replay, stream, stamps.get(stream), new Messages(old, end - old, BODY_BYTES));
            int first = readFromFirst(replay, stream, end, delivery -> {});
            replay.expectAtMost("old messages in " + stream, old - first, 100);
            assertThat(first).as("the first message of " + stream).isLessThanOrEqualTo(old);
          }
        });
  }

  /** Publishes with AMQP 1.0. */
  private static void send(Replay replay, String stream, long creationMs, Messages messages)
      throws Exception {
    try (Client client = Client.create()) {
      Sender sender =
          client
              .connect(replay.cluster.host(1), replay.cluster.amqpPort(1))
              .openSender("/queues/" + stream);
      List<Tracker> sent = new ArrayList<>();
      for (int i = 0; i < messages.count(); i++) {
        byte[] body =
            ByteBuffer.allocate(messages.bodyBytes()).putInt(messages.first() + i).array();
        sent.add(sender.send(Message.create(body).durable(true).creationTime(creationMs)));
      }
      for (Tracker one : sent) {
        one.awaitAccepted(Replay.PATIENCE.toSeconds(), TimeUnit.SECONDS);
      }
    }
  }

  /** Expects an unbroken run of numbers up to an end, and returns the first one. */
  private static int readFromFirst(Replay replay, String stream, int end, Consumer<Delivery> check)
      throws Exception {
    try (Connection connection = replay.connect(2)) {
      Channel channel = connection.createChannel();
      BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
      channel.basicQos(500);
      channel.basicConsume(
          stream,
          false,
          Map.of("x-stream-offset", "first"),
          (tag, delivery) -> deliveries.add(delivery),
          tag -> {});
      int first = -1;
      for (int count = 0; first < 0 || first + count < end; count++) {
        Delivery next = deliveries.poll(Replay.PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertThat(next).as("%s after %d messages from %d", stream, count, first).isNotNull();
        int number = ByteBuffer.wrap(next.getBody()).getInt();
        first = count == 0 ? number : first;
        assertThat(number).isEqualTo(first + count);
        check.accept(next);
        channel.basicAck(next.getEnvelope().getDeliveryTag(), false);
      }
      return first;
    }
  }
}
