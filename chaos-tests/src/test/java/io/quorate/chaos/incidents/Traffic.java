package io.quorate.chaos.incidents;

import static com.rabbitmq.client.MessageProperties.PERSISTENT_BASIC;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.cluster.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAccumulator;

/**
 * An application that publishes numbered messages one by one, and consumes them. A client that
 * loses its connection goes on at the next node, and an unconfirmed message is published again.
 */
final class Traffic {
  private static final int PREFETCH = 40;

  /** No replay freezes a node for so long, and a failover takes a few seconds. */
  private static final long STUCK_MS = 10_000;

  private interface Session {
    void run(Channel channel) throws Exception;
  }

  private final Replay replay;
  private final String queue;
  private final List<Future<?>> consumers = new ArrayList<>();
  private final Set<Integer> received = ConcurrentHashMap.newKeySet();
  private final LongAccumulator longestNanos = new LongAccumulator(Math::max, 0);
  private final AtomicInteger confirmed = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final Future<?> publisher;
  private volatile boolean isPublishing = true;
  private volatile boolean isConsuming = true;

  Traffic(Replay replay, String queue, int node, Duration pause) throws Exception {
    this.replay = replay;
    this.queue = queue;
    replay.declare(queue);
    publisher = keepRunning(node, channel -> publish(channel, pause));
  }

  /** Another application of the cluster, with ten messages a second at one node. */
  static Traffic bystander(Replay replay, int node) throws Exception {
    return new Traffic(replay, "bystander", node, Duration.ofMillis(100)).consumeAt(node);
  }

  Traffic consumeAt(int node) {
    consumers.add(keepRunning(node, this::consume));
    return this;
  }

  private Future<?> keepRunning(int firstNode, Session session) {
    return Replay.THREADS.submit(
        () -> {
          for (int node = firstNode; isConsuming; node = node % 3 + 1) {
            try (Connection connection = replay.connect(node)) {
              session.run(connection.createChannel());
              break;
            } catch (IOException | TimeoutException | ShutdownSignalException e) {
              failures.incrementAndGet();
              Await.pause(Duration.ofMillis(200));
            }
          }
          return null;
        });
  }

  private void publish(Channel channel, Duration pause) throws Exception {
    channel.confirmSelect();
    while (isPublishing) {
      ByteBuffer body = ByteBuffer.allocate(100).putInt(confirmed.get()).putLong(System.nanoTime());
      channel.basicPublish("", queue, PERSISTENT_BASIC, body.array());
      channel.waitForConfirmsOrDie(Replay.PATIENCE.toMillis());
      confirmed.incrementAndGet();
      Await.pause(pause);
    }
  }

  private void consume(Channel channel) throws IOException {
    channel.basicQos(PREFETCH);
    channel.basicConsume(
        queue,
        (tag, delivery) -> {
          ByteBuffer body = ByteBuffer.wrap(delivery.getBody());
          if (received.add(body.getInt())) {
            longestNanos.accumulate(System.nanoTime() - body.getLong());
          }
          channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
        },
        tag -> channel.abort());
    while (isConsuming) {
      if (!channel.isOpen()) {
        throw channel.getCloseReason();
      }
      Await.pause(Duration.ofMillis(100));
    }
  }

  /** Ends the clients when each confirmed message has arrived, and the queue is empty. */
  void finish() throws Exception {
    isPublishing = false;
    publisher.get();
    Await.until(
        "all " + confirmed + " confirmed messages of " + queue + " have arrived",
        Replay.PATIENCE,
        () -> received.stream().filter(n -> n < confirmed.get()).count() == confirmed.get(),
        () -> received.size() + " have");
    Await.until(queue + " is empty", Replay.PATIENCE, () -> replay.queue(queue).isEmpty());
    isConsuming = false;
    for (Future<?> consumer : consumers) {
      consumer.get();
    }
    replay.say("%s has got all its %d confirmed messages", queue, confirmed.get());
    replay.bounds.assertThat(confirmed.get()).as("confirms of " + queue).isPositive();
  }

  /** As {@link #finish}, for clients whose node has not stopped. */
  void finishUndisturbed() throws Exception {
    finish();
    replay.expectAtMost(
        "longest wait of " + queue + " in ms", longestNanos.get() / 1_000_000, STUCK_MS);
    replay.bounds.assertThat(failures.get()).as("lost connections of " + queue).isZero();
  }
}
