package io.quorate.chaos.incidents;

import static com.rabbitmq.client.MessageProperties.PERSISTENT_BASIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.stream.Address;
import com.rabbitmq.stream.Environment;
import com.rabbitmq.stream.Producer;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Incidents in which clients, and not their messages, are the load. */
class ClientIncidentsProof {

  @Test
  void newProducerPerRequest() throws Exception {
    Replay.run(
        "new-producer-per-request",
        replay -> {
          Cluster cluster = replay.cluster;
          replay.declare("requests");
          replay.declare(Map.of("x-queue-type", "stream"), List.of("events"));
          Traffic bystander = Traffic.bystander(replay, 1);
          long memory = replay.usage.memoryMib();
          long handles = replay.usage.handles();
          try (Connection consumer = replay.connect(2)) {
            AtomicInteger received = new AtomicInteger();
            consumer
                .createChannel()
                .basicConsume(
                    "requests", true, (tag, one) -> received.incrementAndGet(), tag -> {});
            int sent = repeat(replay, "connections", 16, 45, i -> publishOnce(replay));
            replay.await("all have arrived", () -> received.get() == sent);
          }
          try (Environment streams =
              Environment.builder()
                  .addressResolver(any -> new Address(cluster.host(1), cluster.amqpPort(1)))
                  .build()) {
            // The client closes its connection with its last producer.
            streams.producerBuilder().stream("events").build();
            repeat(replay, "named producers", 16, 45, i -> produceOnce(streams));
          }
          Await.pause(Duration.ofSeconds(20));
          replay.expectAtMost("more handles", replay.usage.handles() - handles, 20);
          replay.expectAtMost("MiB of more memory", replay.usage.memoryMib() - memory, 100);
          assertThat(new HttpApi(cluster, 1).get("/connections").getAsJsonArray()).hasSize(2);
          bystander.finishUndisturbed();
        });
  }

  private static void publishOnce(Replay replay) throws Exception {
    try (Connection connection = replay.connect(1)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      channel.basicPublish("", "requests", PERSISTENT_BASIC, new byte[100]);
      channel.waitForConfirmsOrDie(Replay.PATIENCE.toMillis());
    }
  }

  private static void produceOnce(Environment streams) throws Exception {
    try (Producer producer =
        streams.producerBuilder().stream("events").name(UUID.randomUUID().toString()).build()) {
      CompletableFuture<Boolean> confirm = new CompletableFuture<>();
      producer.send(
          producer.messageBuilder().publishingId(1).addData(new byte[100]).build(),
          status -> confirm.complete(status.isConfirmed()));
      assertThat(confirm.get(Replay.PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
  }

  /** Returns how often the workers have done the step, and prints that for each third. */
  private static int repeat(
      Replay replay, String what, int workers, int seconds, Replay.Worker step) throws Exception {
    AtomicIntegerArray thirds = new AtomicIntegerArray(3);
    long began = System.nanoTime();
    Replay.inParallel(
        workers,
        worker -> {
          for (int third; (third = (int) (3 * Replay.secondsSince(began) / seconds)) < 3; ) {
            step.work(worker);
            thirds.incrementAndGet(third);
          }
        });
    replay.say("%s in each third of %d s: %s", what, seconds, thirds);
    return IntStream.range(0, 3).map(thirds::get).sum();
  }

  @Test
  void fleetReconnects() throws Exception {
    Replay.run(
        "fleet-reconnects",
        replay -> {
          int size = 1_500;
          HttpApi api = new HttpApi(replay.cluster, 1);
          try (Fleet fleet = new Fleet(replay.cluster, size)) {
            replay.await("the fleet is connected", fleet::isConnected);
            long before = replay.usage.peakMemoryMib();
            for (int round = 0; round < 3; round++) {
              fleet.dropSockets();
              replay.await("the fleet is back", fleet::isConnected);
            }
            try (Connection connection = replay.connect(1)) {
              connection.createChannel().basicPublish(Fleet.EXCHANGE, "", null, new byte[100]);
            }
            replay.await(
                "each host has the broadcast",
                () -> fleet.countReached() == size,
                () -> fleet.countReached() + " have");
            for (String list : List.of("/queues", "/connections")) {
              replay.await(list + " has one for each host", () -> count(api.get(list)) == size);
            }
            replay.expectAtMost("MiB of memory", replay.usage.peakMemoryMib(), 2 * before);
          }
        });
  }

  private static int count(JsonElement list) {
    return list.getAsJsonArray().size();
  }

  @Test
  void consumerChurnOnEmptyQueues() throws Exception {
    Replay.run(
        "consumer-churn-on-empty-queues",
        replay -> {
          List<String> queues = BacklogIncidentsProof.names(10);
          replay.declare(Map.of("x-queue-type", "quorum"), queues);
          repeat(
              replay,
              "hundreds of subscriptions",
              50,
              120,
              worker -> {
                try (Connection connection = replay.connect(worker % 3 + 1)) {
                  Channel channel = connection.createChannel();
                  for (int i = 0; i < 100; i++) {
                    String queue = queues.get(worker % queues.size());
                    channel.basicCancel(channel.basicConsume(queue, (tag, one) -> {}, tag -> {}));
                  }
                }
              });
          replay.expectDiskToShrink("in the end", 200);
          for (JsonElement queue : new HttpApi(replay.cluster, 1).get("/queues").getAsJsonArray()) {
            assertThat(queue.getAsJsonObject().get("consumers").getAsInt()).isZero();
          }
          replay.restart(1);
        });
  }

  @Test
  void outOfFileHandles() throws Exception {
    int limit = 1_024;
    Replay.run(
        ClusterOptions.named("out-of-file-handles"),
        cluster -> {
          // The limit is set while the node's script still looks for Java.
          cluster.start(1);
          Command.of("prlimit", "--nofile=" + limit, "--pid=" + cluster.pid(1)).runSuccessfully();
        },
        replay -> {
          replay.declare("jobs");
          Traffic bystander = Traffic.bystander(replay, 1);
          List<Connection> leaked = new ArrayList<>();
          int refused = 0;
          for (int i = 0; i < 2_000; i++) {
            try {
              leaked.add(replay.connect(1));
            } catch (IOException | TimeoutException e) {
              refused++;
            }
          }
          replay.say("%d connections are open, and %d were refused", leaked.size(), refused);
          assertThat(leaked).hasSizeBetween(1, limit);
          // Node 1 leads the queue, and needs new files for its messages.
          Messages backlog = new Messages(0, 100_000, 10_000);
          BulkClient.publish(replay.cluster, 2, "jobs", backlog);
          BulkClient.consume(replay.cluster, 2, "jobs", backlog);
          assertThat(leaked).allMatch(Connection::isOpen);
          leaked.forEach(Connection::abort);
          replay.await(
              "new clients are served",
              () -> {
                replay.connect(1).close();
                return count(new HttpApi(replay.cluster, 1).get("/connections")) == 2;
              });
          bystander.finishUndisturbed();
        });
  }

  @Test
  void monitoringOfManyQueues() throws Exception {
    Replay.run(
        "monitoring-of-many-queues",
        replay -> {
          List<String> queues = BacklogIncidentsProof.names(20_000);
          Replay.inParallel(
              40, i -> replay.declare(Map.of(), queues.subList(500 * i, 500 * (i + 1))));
          Traffic bystander = Traffic.bystander(replay, 1);
          HttpApi api = new HttpApi(replay.cluster, 1);
          LongAccumulator longestList = new LongAccumulator(Math::max, 0);
          LongAccumulator longestScrape = new LongAccumulator(Math::max, 0);
          repeat(
              replay,
              "polls",
              4,
              60,
              poller -> {
                long began = System.nanoTime();
                assertThat(count(api.get("/queues"))).isEqualTo(queues.size() + 1);
                long listed = System.nanoTime();
                assertThat(api.scrape().contains("quorate_queue_ready")).isTrue();
                longestList.accumulate(listed - began);
                longestScrape.accumulate(System.nanoTime() - listed);
                Await.pause(Duration.ofSeconds(5).minusNanos(System.nanoTime() - began));
              });
          replay.say(
              "the slowest list took %.1f s, and the slowest scrape %.1f s",
              longestList.get() / 1e9, longestScrape.get() / 1e9);
          bystander.finishUndisturbed();
        });
  }
}
