package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.queue.storage.MessageStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The broker's own work costs no room, quota or chance of delivery, however it is timed. It runs on
 * the nodes of {@link MoveSimulation}, without its clients.
 */
class OwnWorkTest {

  private static final Message SMALL = SimMessages.named("small").build();
  private static final Message LARGE = SimMessages.named("large", 10_000).build();

  @TempDir Path directory;
  private MoveSimulation sim;
  private final List<Outcome> outcomes = new ArrayList<>();

  /** Multiples of three have the usual timeout for the handover of consumers. */
  static LongStream seeds() {
    return LongStream.rangeClosed(1, 4).map(seed -> 3 * seed);
  }

  private void start(long seed) {
    sim = new MoveSimulation(seed, MoveMutation.NONE, directory);
    sim.isScripted = true;
    sim.found();
  }

  private MoveProcess anyNode() {
    return sim.processes.get(sim.time.between(1, 4));
  }

  private QueueRef declare(String name, int shard, Map<String, Object> arguments) {
    sim.change(
        new CatalogChange.DeclareQueue("/", name, true, false, false, null, shard, arguments));
    sim.time.pass(1_500_000);
    return sim.catalog.queue("/", name).ref();
  }

  private void publish(QueueRef queue, Message message, int count, int pauseUs) {
    for (int i = 0; i < count; i++) {
      anyNode().publish(message, PublishOptions.NONE, List.of(queue), outcomes::add);
      sim.time.pass(pauseUs);
    }
  }

  private long ready(QueueRef queue) {
    CompletableFuture<QueueStats> stats =
        anyNode().clients.get(queue.shard()).requests().stats(queue);
    sim.time.pass(1_000_000);
    assertThat(stats).isCompleted();
    return stats.join().ready();
  }

  /** Moves the first messages of a queue. */
  private CompletableFuture<Void> move(QueueRef from, QueueRef to, Message copy, int count) {
    Commit.Publish publish = new Commit.Publish(copy, PublishOptions.NONE, List.of(to), true, true);
    List<Long> positions = LongStream.rangeClosed(1, count).boxed().toList();
    return anyNode()
        .committer
        .apply(
            new Commit(
                Collections.nCopies(count, publish),
                List.of(),
                List.of(),
                List.of(new Commit.Withdrawal(from, positions, null))));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void movesThatCompeteForRoomPushNothingOut(long seed) {
    start(seed);
    QueueRef target =
        declare(
            "target",
            0,
            seed % 2 == 0
                ? Map.of("x-max-length", 5)
                : Map.of("x-max-length-bytes", 5 * MessageSize.body(SMALL)));
    List<QueueRef> sources = new ArrayList<>();
    for (int shard = 0; shard < 3; shard++) {
      sources.add(declare("source" + shard, shard, Map.of("x-delivery-limit", 0)));
      publish(sources.get(shard), SMALL, 2, 200_000);
    }
    publish(target, SMALL, 1, 200_000);

    sources.forEach(source -> move(source, target, SMALL, 2));
    sim.time.pass(2_000_000);

    assertThat(ready(target)).isEqualTo(5);
    assertThat(sources.stream().map(this::ready)).containsExactlyInAnyOrder(0L, 0L, 2L);
  }

  private void setQuota(long bytes) {
    for (MoveProcess node : sim.processes.values()) {
      node.vhostBytes()
          .setQuotas(List.of(new VhostDefinition("/", Map.of(VhostDefinition.MAX_BYTES, bytes))));
    }
  }

  /** As the pings of a node do. */
  private void report(MoveProcess node) {
    sim.processes
        .values()
        .forEach(other -> node.vhostBytes().own().forEach(other.vhostBytes()::onReport));
    sim.time.after(1_000 * PeerLink.PING_MS, () -> report(node));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void whatChangesItsShardCountsOnceForTheQuota(long seed) {
    start(seed);
    setQuota(1_000_000);
    for (MoveProcess node : sim.processes.values()) {
      sim.time.after(sim.time.between(0, 400_000), () -> report(node));
    }
    List<QueueRef> probes =
        IntStream.range(0, 3)
            .mapToObj(shard -> declare("probe" + shard, shard, Map.of("x-max-length", 0)))
            .toList();
    QueueRef first = declare("first", 0, Map.of());
    QueueRef plain = declare("plain", 2, Map.of());
    QueueRef limited = declare("limited", 0, Map.of("x-max-length", 100));
    publish(first, LARGE, 60, 20_000);

    for (Runnable work :
        List.<Runnable>of(
            () -> sim.change(new CatalogChange.MoveQueue(first.id(), 1, "")),
            () -> move(first, plain, LARGE, 60),
            () -> move(plain, limited, LARGE, 60))) {
      work.run();
      for (int i = 0; i < 120; i++) {
        publish(probes.get(i % 3), SMALL, 1, 30_000);
      }
    }

    assertThat(ready(limited)).isEqualTo(60);
    assertThat(outcomes).containsOnly(Outcome.ACCEPTED);
    assertThat(anyNode().vhostBytes().used("/")).isEqualTo(60L * MessageStore.size(LARGE));

    setQuota(1);
    move(limited, declare("last", 1, Map.of("x-max-length", 100)), LARGE, 60);
    sim.time.pass(500_000);
    assertThat(ready(sim.catalog.queue("/", "last").ref())).as("beyond the quota").isEqualTo(60);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aWaitingConsumerGetsAllMessagesWithoutTimeToLiveWhileTheirQueueMoves(long seed) {
    start(seed);
    QueueRef queue = declare("now", 0, Map.of("x-message-ttl", 0));
    List<Delivery> received = new ArrayList<>();
    consume(queue, 1_000, received);
    sim.time.pass(500_000);

    sim.change(new CatalogChange.MoveQueue(queue.id(), 1, ""));
    publish(queue, SMALL, 300, 1_000);
    sim.time.pass(2_000_000);

    assertThat(sim.catalog.queue(queue.id()).ref().shard()).isEqualTo(1);
    assertThat(received.size()).isEqualTo(300);
  }

  private CompletableFuture<ConsumerHandle> consume(
      QueueRef queue, int credit, List<Delivery> received) {
    return anyNode()
        .clients
        .get(queue.shard())
        .consume(
            queue,
            new ConsumerOptions(false, false, 0, credit),
            new DeliveryListener() {
              @Override
              public void onDeliveries(List<Delivery> deliveries) {
                received.addAll(deliveries);
              }

              @Override
              public void onQueueDeleted() {
                throw new AssertionError("the consumer has ended");
              }
            });
  }

  @Test
  void consumersGetTimeForTheBurstAfterAMoveAndThenTheLimitHoldsAgain() {
    start(3);
    QueueRef queue = declare("short", 0, Map.of("x-max-length", 2));
    List<Delivery> received = new ArrayList<>();
    CompletableFuture<ConsumerHandle> consumer = consume(queue, 0, received);
    sim.time.pass(500_000);
    sim.change(new CatalogChange.MoveQueue(queue.id(), 1, ""));
    sim.time.pass(500_000);

    publish(queue, SMALL, 20, 10_000);
    assertThat(consumer).isCompleted();
    consumer.join().grant(10, 0);
    sim.time.pass(3_000_000);

    assertThat(received).hasSize(10);
    assertThat(received.get(0).getPosition()).isEqualTo(1);
    assertThat(ready(queue)).isEqualTo(2);
  }
}
