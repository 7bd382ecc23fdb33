package io.quorate.chaos.incidents;

import static com.rabbitmq.client.MessageProperties.PERSISTENT_BASIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Incidents in which many messages wait. */
class BacklogIncidentsProof {
  private static final String JOBS = "jobs";

  @Test
  void lengthLimitOnLongQueue() throws Exception {
    Replay.run(
        "length-limit-on-long-queue",
        replay -> {
          Messages all = new Messages(0, 3_000_000, 700);
          int limit = 1_234;
          replay.declare(JOBS);
          BulkClient.publish(replay.cluster, 1, JOBS, all);
          Traffic bystander = Traffic.bystander(replay, 2);
          new HttpApi(replay.cluster, 1).setPolicy(JOBS, "max-length", limit);
          replay.await("the limit holds", () -> replay.queue(JOBS).ready() == limit);
          replay.restart(1);
          BulkClient.consume(
              replay.cluster, 1, JOBS, new Messages(all.count() - limit, limit, all.bodyBytes()));
          bystander.finishUndisturbed();
        });
  }

  @Test
  void uncleanStopWithBacklog() throws Exception {
    Replay.run(
        "unclean-stop-with-backlog",
        replay -> {
          List<String> queues = names(4);
          Messages each = new Messages(0, 47_000, 16_000);
          replay.declare(Map.of(), queues);
          Traffic late = new Traffic(replay, "late", 1, Duration.ofMillis(1));
          Replay.inParallel(4, i -> BulkClient.publish(replay.cluster, 1, queues.get(i), each));
          replay.kill(1, 2, 3);
          replay.start(1, 2, 3);
          late.consumeAt(1).finish();
          Replay.inParallel(4, i -> BulkClient.consume(replay.cluster, 1, queues.get(i), each));
        });
  }

  @Test
  void restartLoadsBacklog() throws Exception {
    Replay.run(
        "restart-loads-backlog",
        replay -> {
          List<String> queues = names(300);
          Messages each = new Messages(0, 10_000, 4);
          replay.declare(Map.of(), queues);
          for (String queue : queues) {
            BulkClient.publish(replay.cluster, 1, queue, each);
          }
          long before = replay.usage.memoryMib();
          replay.restart(1, 2, 3);
          Traffic bystander = Traffic.bystander(replay, 1);
          Await.pause(Duration.ofSeconds(30));
          bystander.finishUndisturbed();
          replay.expectAtMost("MiB of memory", replay.usage.peakMemoryMib(), before * 3 / 2 + 100);
          assertThat(replay.cluster.admin(1).queues())
              .filteredOn(queue -> queue.ready() == each.count())
              .hasSameSizeAs(queues);
        });
  }

  @Test
  void dumpToolNeverAcks() throws Exception {
    Replay.run(
        "dump-tool-never-acks",
        replay -> {
          Messages all = new Messages(0, 1_300_000, 1_000);
          replay.declare(JOBS);
          BulkClient.publish(replay.cluster, 1, JOBS, all);
          Traffic bystander = Traffic.bystander(replay, 1);
          AtomicInteger held = new AtomicInteger();
          Connection tool = replay.connect(1);
          tool.createChannel().basicConsume(JOBS, (tag, one) -> held.incrementAndGet(), tag -> {});
          for (int seen = -1; seen < held.get(); Await.pause(Duration.ofSeconds(5))) {
            seen = held.get();
          }
          replay.say("the tool holds %d messages", held.get());
          assertThat(replay.queue(JOBS).unacked()).isEqualTo(held.get()).isPositive();
          tool.abort();
          replay.await("all are ready again", () -> replay.queue(JOBS).ready() == all.count());
          BulkClient.consume(replay.cluster, 1, JOBS, all);
          bystander.finishUndisturbed();
        });
  }

  @Test
  void unackedMessagesPinDisk() throws Exception {
    Replay.run(
        "unacked-messages-pin-disk",
        replay -> {
          Traffic workers = new Traffic(replay, JOBS, 2, Duration.ofMillis(2));
          replay.cluster.nodes().forEach(workers::consumeAt);
          Await.pause(Duration.ofSeconds(3));
          freezeLeader(replay, JOBS);
          Await.pause(Duration.ofSeconds(3));
          workers.finish();

          Messages held = new Messages(0, 40, 50_000);
          BulkClient.publish(replay.cluster, 1, JOBS, held);
          try (Connection stuck = replay.connect(3)) {
            Channel channel = stuck.createChannel();
            channel.basicQos(held.count());
            channel.basicConsume(JOBS, (tag, delivery) -> {}, tag -> {});
            replay.await("40 are held", () -> replay.queue(JOBS).unacked() == held.count());
            Messages passing = new Messages(held.count(), 40_000, held.bodyBytes());
            passThrough(replay.cluster, JOBS, passing);
            replay.expectDiskToShrink("while they are held", 500);
          }
          BulkClient.consume(replay.cluster, 1, JOBS, held);
          replay.awaitEmpty(JOBS);
        });
  }

  private static void freezeLeader(Replay replay, String queue) {
    Cluster cluster = replay.cluster;
    int leader = cluster.leaderOf(queue);
    cluster.pause(leader);
    replay.await(
        "another node leads",
        () -> cluster.leaderOf(queue, Replay.PATIENCE, cluster.nodesExcept(leader)) != leader);
    cluster.resume(leader);
  }

  static void passThrough(Cluster cluster, String queue, Messages messages) throws Exception {
    Replay.inParallel(
        2,
        i -> {
          if (i == 0) {
            BulkClient.publish(cluster, 1, queue, messages);
          } else {
            BulkClient.consume(cluster, 1, queue, messages);
          }
        });
  }

  @Test
  void largeMessagesInLongQueue() throws Exception {
    Replay.run(
        "large-messages-in-long-queue",
        replay -> {
          int count = 300;
          ByteBuffer body = ByteBuffer.allocate(10_000_000);
          new Random(1).nextBytes(body.array());
          replay.declare(JOBS);
          Traffic bystander = Traffic.bystander(replay, 2);
          replay.stop(3);
          try (Connection connection = replay.connect(1)) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            for (int number = 0; number < count; number++) {
              channel.basicPublish("", JOBS, PERSISTENT_BASIC, body.putInt(0, number).array());
              channel.waitForConfirmsOrDie(Replay.PATIENCE.toMillis());
            }
          }
          replay.start(3);
          replay.restart(1);
          try (Connection connection = replay.connect(3)) {
            Channel channel = connection.createChannel();
            BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
            channel.basicQos(5);
            channel.basicConsume(JOBS, (tag, delivery) -> deliveries.add(delivery), tag -> {});
            for (int number = 0; number < count; ) {
              Delivery next = deliveries.poll(Replay.PATIENCE.toSeconds(), TimeUnit.SECONDS);
              assertThat(next).as("message %d", number).isNotNull();
              // After a change of the leader, a message can come again.
              if (ByteBuffer.wrap(next.getBody()).equals(body.putInt(0, number))) {
                number++;
              } else {
                assertThat(next.getEnvelope().isRedeliver()).as("not message %d", number).isTrue();
              }
              channel.basicAck(next.getEnvelope().getDeliveryTag(), false);
            }
          }
          bystander.finishUndisturbed();
        });
  }

  @Test
  void nodeReturnsEmpty() throws Exception {
    Replay.run(
        "node-returns-empty",
        replay -> {
          Cluster cluster = replay.cluster;
          Messages all = new Messages(0, 100_000, 10_000);
          replay.declare(JOBS);
          BulkClient.publish(cluster, 1, JOBS, all);
          Traffic bystander = Traffic.bystander(replay, 3);
          replay.kill(1);
          Command.of("rm", "-r", cluster.data(1).toString()).runSuccessfully();
          cluster.start(1);
          assertThat(askAtOnce(replay, 1)).as("what its first client sees").isEqualTo(all.count());
          replay.start(1);
          replay.kill(2);
          cluster.replicas().makeLeader(replay.queue(JOBS).shard(), 1, Replay.PATIENCE);
          BulkClient.consume(cluster, 1, JOBS, all);
          replay.start(2);
          bystander.finishUndisturbed();
        });
  }

  /** Returns the length of the queue as soon as the node lets a client in. */
  private static int askAtOnce(Replay replay, int node) throws Exception {
    Connection[] first = new Connection[1];
    replay.await("a client is let in", () -> (first[0] = replay.connect(node)).isOpen());
    try (Connection connection = first[0]) {
      return connection.createChannel().queueDeclarePassive(JOBS).getMessageCount();
    }
  }

  static List<String> names(int count) {
    return IntStream.range(0, count).mapToObj(i -> JOBS + "-" + i).toList();
  }
}
