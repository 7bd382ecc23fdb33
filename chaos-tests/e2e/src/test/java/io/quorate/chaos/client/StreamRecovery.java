package io.quorate.chaos.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.stream.BackOffDelayPolicy;
import com.rabbitmq.stream.Environment;
import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.Producer;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;

/** RabbitMQ's Java client for streams while nodes are killed under it. */
final class StreamRecovery {

  static final Duration LIMIT = Duration.ofMinutes(2);
  static final String PUBLISHERS = "quorate_amqp_publishers";
  static final String CONSUMERS = "quorate_amqp_consumers";

  private StreamRecovery() {}

  /** Only its times differ from the defaults. */
  static Environment connect(List<String> addresses) {
    return Environment.builder()
        .uris(addresses.stream().map(one -> "rabbitmq-stream://guest:guest@" + one).toList())
        .rpcTimeout(Duration.ofMinutes(1))
        .recoveryBackOffDelayPolicy(BackOffDelayPolicy.fixed(Duration.ofMillis(500)))
        .topologyUpdateBackOffDelayPolicy(BackOffDelayPolicy.fixed(Duration.ofMillis(500)))
        .build();
  }

  /** A node whose gauge is above zero. */
  static int nodeWith(Cluster cluster, String gauge) {
    int[] found = {0};
    Await.until(
        "a node has " + gauge,
        LIMIT,
        () -> {
          for (int node : cluster.nodes()) {
            found[0] = cluster.metric(node, gauge) > 0 ? node : found[0];
          }
          return found[0] > 0;
        });
    return found[0];
  }

  /**
   * A named producer sends numbers all the time, and a consumer must find each at the offset of
   * that number. It is compared by offsets, since the client subscribes again at the last message
   * that it has passed on.
   *
   * @param gauges for each of them, a node that has such a client is killed
   */
  static void assertNothingIsLostOrDoubled(
      Cluster cluster, List<String> addresses, String stream, String... gauges) {
    Set<List<Long>> received = Collections.synchronizedSet(new LinkedHashSet<>());
    AtomicBoolean isDone = new AtomicBoolean();
    try (Environment client = connect(addresses)) {
      client.streamCreator().name(stream).create();
      client.consumerBuilder().stream(stream)
          .offset(OffsetSpecification.first())
          .messageHandler(
              (context, message) ->
                  received.add(
                      List.of(
                          context.offset(),
                          Long.valueOf(new String(message.getBodyAsBinary(), UTF_8)))))
          .build();
      Producer producer =
          client.producerBuilder().stream(stream)
              .name("writer")
              .confirmTimeout(Duration.ZERO)
              .build();
      CompletableFuture<Long> sent = CompletableFuture.supplyAsync(() -> publish(producer, isDone));
      try {
        for (String gauge : gauges) {
          awaitMore(received);
          int node = nodeWith(cluster, gauge);
          cluster.kill(node);
          awaitMore(received);
          cluster.start(node);
          cluster.awaitReady();
        }
      } finally {
        isDone.set(true);
      }
      long count = sent.join();
      Await.until(
          "all are received",
          LIMIT,
          () -> received.size() >= count,
          () -> "confirmed %d, received %d".formatted(count, received.size()));
      assertThat(List.copyOf(received))
          .isEqualTo(LongStream.range(0, count).mapToObj(i -> List.of(i, i)).toList());
      client.deleteStream(stream);
    }
  }

  private static void awaitMore(Set<?> received) {
    int before = received.size();
    Await.until("more messages arrive", LIMIT, () -> received.size() > before + 50);
  }

  /** Sends a number until it is confirmed: the client refuses messages during its recovery. */
  private static long publish(Producer producer, AtomicBoolean isDone) {
    long next = 0;
    while (!isDone.get()) {
      long id = next;
      CompletableFuture<Boolean> answer = new CompletableFuture<>();
      producer.send(
          producer.messageBuilder().publishingId(id).addData(("" + id).getBytes(UTF_8)).build(),
          status -> answer.complete(status.isConfirmed()));
      if (answer.orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join()) {
        next++;
      }
      Await.pause(Duration.ofMillis(5));
    }
    return next;
  }
}
