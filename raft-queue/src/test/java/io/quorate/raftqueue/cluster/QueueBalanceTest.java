package io.quorate.raftqueue.cluster;

import static io.quorate.raftqueue.cluster.MembershipTest.membership;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes share their queues by what those cost. */
@Tag("cluster")
class QueueBalanceTest {

  private static final Duration LIMIT = Duration.ofSeconds(120);

  /** A plan takes four measurements, and each two ticks at most. */
  private static final long PLAN_MS = 8_000;

  @TempDir Path directory;

  private final List<QueueRef> queues = new ArrayList<>();
  private final Set<String> remarks = ConcurrentHashMap.newKeySet();

  /** Each gets more than one of {@link #queues}, and through node 2. */
  private final List<QueueRef> busierQueues = new ArrayList<>();

  private int rounds;

  /** Every node counts as near its capacity. */
  private TestCluster start(int nodes, Duration interval) throws Exception {
    return start(nodes, interval, 0);
  }

  private TestCluster start(int nodes, Duration interval, int threshold) throws Exception {
    return new TestCluster(directory.resolve("every" + interval.toMillis()), nodes)
        .configure(
            config ->
                config
                    .with(ClusterSettings.SHARDS, 0)
                    .with(ClusterSettings.LEADS, 1)
                    .with(ClusterSettings.BALANCE_THRESHOLD, threshold)
                    .with(ClusterSettings.BALANCE_INTERVAL, interval))
        .startAll();
  }

  private static QueueRef current(TestCluster cluster, QueueRef queue) {
    return cluster.member(1).catalog().queue(queue.id()).ref();
  }

  private long countIn(TestCluster cluster, int shard) {
    return queues.stream().filter(queue -> current(cluster, queue).shard() == shard).count();
  }

  /** Publishes to all queues alike until something has happened. */
  private void publishUntil(TestCluster cluster, BooleanSupplier condition) throws Exception {
    long end = System.nanoTime() + LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("waited too long; remarks %s", remarks).isLessThan(end);
      List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
      for (QueueRef queue : queues) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        outcomes.add(outcome);
        cluster
            .broker(1)
            .publish(
                ClusterMemberTest.message(text(rounds)),
                PublishOptions.NONE,
                List.of(current(cluster, queue)),
                outcome::complete);
      }
      if (!busierQueues.isEmpty()) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        outcomes.add(outcome);
        cluster
            .broker(2)
            .publish(
                ClusterMemberTest.message(text(rounds).repeat(2)),
                PublishOptions.NONE,
                busierQueues,
                outcome::complete);
      }
      for (CompletableFuture<Outcome> outcome : outcomes) {
        assertThat(outcome.get(60, TimeUnit.SECONDS)).isEqualTo(Outcome.ACCEPTED);
      }
      rounds++;
      IntStream.of(1, 2)
          .forEach(node -> remarks.add(node + ": " + cluster.member(node).status().balance()));
      Thread.sleep(200);
    }
  }

  /** So large that a few of them a second are a load, also on a slow machine. */
  private static String text(int round) {
    return round + " ".repeat(8 << 10);
  }

  @Test
  void aQueueGoesToItsClientsUnlessItsPlaceWasChosen() throws Exception {
    try (TestCluster cluster = start(2, Duration.ofSeconds(1), 100)) {
      Broker broker = cluster.broker(1);
      QueueRef byHand = ClusterMemberTest.declare(broker, "by-hand", 0);
      broker
          .changeCatalog(new CatalogChange.MoveQueue(byHand.id(), 1, "", true))
          .get(60, TimeUnit.SECONDS);
      TestCluster.await(LIMIT, () -> current(cluster, byHand).shard() == 1);
      Map<String, Object> locator = Map.of("x-queue-leader-locator", "balanced");
      broker
          .changeCatalog(
              new CatalogChange.DeclareQueue("/", "spread", true, false, false, null, 1, locator))
          .get(60, TimeUnit.SECONDS);
      QueueRef shared = ClusterMemberTest.declare(broker, "shared", 1);
      cluster
          .broker(2)
          .consume(
              shared,
              new ConsumerOptions(true, false, 0, 10_000),
              new ClusterMemberTest.Collector())
          .get(60, TimeUnit.SECONDS);
      for (int i = 0; i < 64; i++) { // they fill the shard's list of its busiest queues
        String name = "busier" + i;
        cluster
            .broker(2)
            .changeCatalog(
                new CatalogChange.DeclareQueue(
                    "/", name, true, false, false, null, 1, Map.of("x-max-length", 1L)))
            .get(60, TimeUnit.SECONDS);
        busierQueues.add(cluster.member(2).catalog().queue("/", name).ref());
      }
      QueueRef free = ClusterMemberTest.declare(broker, "free", 1);
      queues.addAll(
          List.of(byHand, cluster.member(1).catalog().queue("/", "spread").ref(), shared, free));

      // The remark ends with the first plan that has no moves.
      publishUntil(
          cluster,
          () ->
              current(cluster, free).shard() == 0
                  && IntStream.of(1, 2)
                      .allMatch(node -> cluster.member(node).status().balance().isEmpty()));

      assertThat(countIn(cluster, 1)).isEqualTo(3);
      assertThat(remarks).anyMatch(text -> text.endsWith("since the clients are at node 1"));
    }
  }

  @Test
  void aJoiningNodeTakesItsShareOfBusyQueues() throws Exception {
    try (TestCluster cluster = start(3, Duration.ofSeconds(1))) {
      for (int i = 0; i < 24; i++) {
        queues.add(ClusterMemberTest.declare(cluster.broker(1), "q" + i, i % 3));
      }
      int joined = cluster.join();

      publishUntil(
          cluster, () -> countIn(cluster, 3) >= 5 && cluster.member(1).catalog().moves().isEmpty());

      assertThat(membership(cluster, 1).shards().get(3).get(0)).isEqualTo(joined);
      assertThat(IntStream.range(0, 4))
          .allMatch(shard -> Math.abs(countIn(cluster, shard) - 6) <= 1);
      for (int node : List.of(1, 2)) {
        assertThat(remarks)
            .anyMatch(
                text -> text.matches(node + ": queues are moving, since .* of the mean load"));
      }
      Broker broker = cluster.broker(joined);
      for (QueueRef queue : queues) {
        ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
        broker
            .consume(
                current(cluster, queue), new ConsumerOptions(true, false, 0, 10_000), collector)
            .get(60, TimeUnit.SECONDS);
        TestCluster.await(() -> collector.deliveries.size() >= rounds);
        assertThat(collector.texts())
            .isEqualTo(IntStream.range(0, rounds).mapToObj(QueueBalanceTest::text).toList());
      }
    }
  }

  @Test
  void aMoveOfTheBalancerThatDoesNotArriveIsCancelled() throws Exception {
    try (TestCluster cluster = start(2, Duration.ofMillis(100))) {
      for (int i = 0; i < 2; i++) {
        queues.add(ClusterMemberTest.declare(cluster.broker(1), "q" + i, 0));
      }
      publishUntil(cluster, () -> rounds == 1);
      List.of(1, 2).forEach(node -> cluster.freeSpace(node).set(0));
      TestCluster.await(
          () -> !cluster.broker(1).isWritable(queues) && !cluster.broker(2).isWritable(queues));
      List<String> reasons = List.of("by the operator", "balancing, since it is hot");
      for (int i = 0; i < 2; i++) {
        cluster
            .broker(1)
            .changeCatalog(new CatalogChange.MoveQueue(queues.get(i).id(), 1, reasons.get(i)))
            .get(60, TimeUnit.SECONDS);
      }

      TestCluster.await(LIMIT, () -> cluster.member(1).catalog().moves().size() < 2);

      assertThat(cluster.member(1).catalog().moves())
          .extracting(QueueMove::reason)
          .containsExactly("by the operator");
      assertThat(countIn(cluster, 0)).isEqualTo(2);
    }
  }

  @Test
  void idleQueuesMoveOnlyWhileTheSettingIsOnAndAllNodesAreActive() throws Exception {
    try (TestCluster off = start(2, Duration.ZERO);
        TestCluster on = start(3, Duration.ofSeconds(1))) {
      MembershipTest.set(on, 1, 3, State.DRAINING);
      for (int i = 0; i < 12; i++) {
        ClusterMemberTest.declare(off.broker(1), "q" + i, 0);
        queues.add(ClusterMemberTest.declare(on.broker(1), "q" + i, 0));
      }
      Thread.sleep(PLAN_MS);
      assertThat(countIn(on, 0)).as("while a node is drained").isEqualTo(12);

      on.stop(3);
      MembershipTest.set(on, 1, 3, State.ACTIVE);
      Thread.sleep(PLAN_MS);
      assertThat(countIn(on, 0)).as("while a node is down").isEqualTo(12);

      on.start(3);
      TestCluster.await(LIMIT, () -> countIn(on, 1) > 0 && countIn(on, 2) > 0);
      assertThat(off.member(1).catalog().countQueues(shard -> shard == 0)).isEqualTo(12);
    }
  }
}
