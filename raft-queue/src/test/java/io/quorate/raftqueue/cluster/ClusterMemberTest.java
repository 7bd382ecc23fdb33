package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class ClusterMemberTest {

  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster(directory, 3).steady().startAll();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  static QueueRef declare(Broker broker, String name, int shard) throws Exception {
    CatalogResult result =
        broker
            .changeCatalog(
                new CatalogChange.DeclareQueue(
                    "/", name, true, false, false, null, shard, Map.of()))
            .get(20, TimeUnit.SECONDS);
    return ((CatalogResult.Queue) result).queue().ref();
  }

  static Message message(String text) {
    return Message.newBuilder().setRoutingKey("q").setBody(ByteString.copyFromUtf8(text)).build();
  }

  static final class Collector implements DeliveryListener {
    final List<Delivery> deliveries = Collections.synchronizedList(new ArrayList<>());

    @Override
    public void onDeliveries(List<Delivery> more) {
      deliveries.addAll(more);
    }

    @Override
    public void onQueueDeleted() {}

    List<String> texts() {
      synchronized (deliveries) {
        return deliveries.stream().map(d -> d.getMessage().getBody().toStringUtf8()).toList();
      }
    }
  }

  @Test
  void aDeclaredQueueIsKnownOnAllNodes() throws Exception {
    for (int i = 0; i < 20; i++) {
      declare(cluster.broker(1 + i % 3), "q" + i, 0);
      for (int node = 1; node <= 3; node++) {
        assertThat(cluster.broker(node).catalog().queue("/", "q" + i)).isNotNull();
      }
    }
  }

  @Test
  void aReplyToTheAdministrationOfAnotherNodeHasAtMost8MiB() throws Exception {
    int max = 8 << 20;
    cluster
        .member(2)
        .status()
        .onAsked(
            size ->
                CompletableFuture.completedFuture(
                    ByteString.copyFrom(new byte[Integer.parseInt(size.toStringUtf8())])));
    ClusterStatus asking = cluster.member(1).status();
    TestCluster.await(() -> asking.isReachable(2));

    assertThat(asking.ask(2, ByteString.copyFromUtf8(Integer.toString(max + 1))))
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableThat()
        .withCauseInstanceOf(RefusedException.class)
        .withMessageContaining(
            "the reply is too large: expected at most 8388608 bytes, got 8388609");
    ByteString largest =
        asking.ask(2, ByteString.copyFromUtf8(Integer.toString(max))).get(20, TimeUnit.SECONDS);
    assertThat(largest.size()).isEqualTo(max);
  }

  @Test
  void deliversInOrderFromEveryNodeToEveryNode() throws Exception {
    for (int shard = 0; shard < 2; shard++) {
      for (int from = 1; from <= 3; from++) {
        for (int to = 1; to <= 3; to++) {
          QueueRef queue = declare(cluster.broker(from), "q" + shard + from + to, shard);
          Collector collector = new Collector();
          cluster
              .broker(to)
              .consume(queue, new ConsumerOptions(false, false, 0, 1000), collector)
              .get(20, TimeUnit.SECONDS);
          List<String> sent = new ArrayList<>();
          for (int i = 0; i < 100; i++) {
            sent.add("m" + i);
            cluster
                .broker(from)
                .publish(message("m" + i), PublishOptions.NONE, List.of(queue), outcome -> {});
          }
          TestCluster.await(() -> collector.deliveries.size() == 100);
          assertThat(collector.texts()).isEqualTo(sent);
          assertThat(collector.deliveries).noneMatch(Delivery::getRedelivered);
        }
      }
    }
  }

  @Test
  void aGetFollowsEarlierPublishes() throws Exception {
    QueueRef queue = declare(cluster.broker(2), "q", 0);
    for (int i = 0; i < 50; i++) {
      cluster
          .broker(2)
          .publish(message("m" + i), PublishOptions.NONE, List.of(queue), outcome -> {});
      GetResult got = cluster.broker(2).get(queue, i % 2 == 0).get(20, TimeUnit.SECONDS);
      assertThat(got.delivery()).isNotNull();
      assertThat(got.delivery().getMessage().getBody().toStringUtf8()).isEqualTo("m" + i);
      if (i % 2 != 0) {
        cluster
            .broker(2)
            .ack(
                queue,
                got.consumer(),
                new long[] {got.delivery().getPosition()},
                true,
                outcome -> {});
      }
    }
    assertThat(cluster.broker(2).stats(queue).get(20, TimeUnit.SECONDS).ready()).isZero();
  }

  @Test
  void deliversConfirmedMessagesOnceAfterTheLeaderStops() throws Exception {
    QueueRef queue = declare(cluster.broker(1), "q", 0);
    int leader = cluster.leader(1, 0);
    int publisher = leader % 3 + 1;
    int other = publisher % 3 + 1;
    Set<String> confirmed = ConcurrentHashMap.newKeySet();
    int count = 2_000;
    for (int i = 0; i < count; i++) {
      String text = "m" + i;
      cluster
          .broker(publisher)
          .publish(
              message(text),
              PublishOptions.NONE,
              List.of(queue),
              outcome -> {
                if (outcome == Outcome.ACCEPTED) {
                  confirmed.add(text);
                }
              });
      if (i == count / 2) {
        cluster.stop(leader);
      }
    }
    TestCluster.await(() -> confirmed.size() == count);
    int reader = other == leader ? publisher : other;
    Collector collector = new Collector();
    ConsumerHandle consumer =
        cluster
            .broker(reader)
            .consume(queue, new ConsumerOptions(false, false, 0, count * 2), collector)
            .get(20, TimeUnit.SECONDS);
    TestCluster.await(() -> collector.deliveries.size() >= count);
    assertThat(new HashSet<>(collector.texts())).isEqualTo(confirmed);
    assertThat(collector.deliveries).hasSize(count);
    long[] positions = collector.deliveries.stream().mapToLong(Delivery::getPosition).toArray();
    cluster.broker(reader).ack(queue, consumer.id(), positions, true, outcome -> {});
    assertThat(cluster.broker(reader).stats(queue).get(20, TimeUnit.SECONDS).ready()).isZero();
  }

  @Test
  void keepsConfirmedMessagesWhenAllNodesRestart() throws Exception {
    QueueRef queue = declare(cluster.broker(1), "q", 1);
    Set<String> confirmed = ConcurrentHashMap.newKeySet();
    for (int i = 0; i < 500; i++) {
      String text = "m" + i;
      cluster
          .broker(1 + i % 3)
          .publish(
              message(text), PublishOptions.NONE, List.of(queue), outcome -> confirmed.add(text));
    }
    TestCluster.await(() -> confirmed.size() == 500);
    for (int node = 1; node <= 3; node++) {
      cluster.stop(node);
    }
    cluster.startAll();
    assertThat(cluster.broker(2).catalog().queue("/", "q")).isNotNull();
    Collector collector = new Collector();
    cluster
        .broker(2)
        .consume(queue, new ConsumerOptions(true, false, 0, 1000), collector)
        .get(20, TimeUnit.SECONDS);
    TestCluster.await(() -> collector.deliveries.size() == 500);
    assertThat(new HashSet<>(collector.texts())).isEqualTo(confirmed);
  }

  @Test
  void aRestartedNodeInstallsASnapshot() throws Exception {
    cluster.close();
    cluster = new TestCluster(directory.resolve("small"), 3).snapshotBytes(1 << 20).startAll();
    QueueRef queue = declare(cluster.broker(1), "q", 0);
    int leader = cluster.leader(1, 0);
    int away = leader % 3 + 1;
    int other = away % 3 + 1;
    cluster.stop(away);
    byte[] padding = new byte[20_000];
    Set<String> confirmed = ConcurrentHashMap.newKeySet();
    Collector collector = new Collector();
    ConsumerHandle consumer =
        cluster
            .broker(other)
            .consume(queue, new ConsumerOptions(false, false, 0, 3_000), collector)
            .get(20, TimeUnit.SECONDS);
    for (int i = 0; i < 4_000; i++) { // 80 MB: several log segments
      String text = "m" + i;
      Message message =
          Message.newBuilder().setRoutingKey(text).setBody(ByteString.copyFrom(padding)).build();
      TestCluster.await(() -> cluster.broker(other).isWritable());
      cluster
          .broker(other)
          .publish(message, PublishOptions.NONE, List.of(queue), outcome -> confirmed.add(text));
    }
    TestCluster.await(() -> confirmed.size() == 4_000 && collector.deliveries.size() == 3_000);
    long[] first =
        List.copyOf(collector.deliveries).subList(0, 2_900).stream()
            .mapToLong(Delivery::getPosition)
            .toArray();
    cluster.broker(other).ack(queue, consumer.id(), first, true, outcome -> {});
    cluster.start(away);
    cluster.awaitOrTell(() -> appliedEverywhere(0));
    cluster.stop(leader);
    consumer.grant(2_000, 0);
    TestCluster.await(() -> collector.deliveries.size() >= 4_000);
    assertThat(
            collector.deliveries.stream()
                .map(d -> d.getMessage().getRoutingKey())
                .distinct()
                .toList())
        .hasSize(4_000);
  }

  private boolean appliedEverywhere(int group) {
    List<Long> applied =
        List.of(1, 2, 3).stream()
            .map(
                node ->
                    cluster.member(node).status().groups().stream()
                        .filter(g -> g.id() == group)
                        .findFirst()
                        .orElseThrow()
                        .appliedIndex())
            .distinct()
            .toList();
    return applied.size() == 1 && applied.get(0) > 0;
  }

  @Test
  void countsTransientQueuesOfAnUnreachableNodeAsDeleted() throws Exception {
    CatalogResult declared =
        cluster
            .broker(1)
            .changeCatalog(
                new CatalogChange.DeclareQueue(
                    "/", "transient", false, false, false, null, QueueRef.localShard(1), Map.of()))
            .get(20, TimeUnit.SECONDS);
    QueueRef queue = ((CatalogResult.Queue) declared).queue().ref();
    CompletableFuture<Outcome> before = new CompletableFuture<>();
    cluster.broker(2).publish(message("a"), PublishOptions.NONE, List.of(queue), before::complete);
    assertThat(before.get(20, TimeUnit.SECONDS)).isEqualTo(Outcome.ACCEPTED);
    assertThat(cluster.broker(2).isLost(queue)).isFalse();
    QueueRef durable = declare(cluster.broker(2), "durable", 0);
    cluster.stop(1);
    CompletableFuture<Outcome> after = new CompletableFuture<>();
    cluster.broker(2).publish(message("b"), PublishOptions.NONE, List.of(queue), after::complete);
    assertThat(after.get(20, TimeUnit.SECONDS)).isEqualTo(Outcome.UNROUTED);
    assertThat(cluster.broker(2).isLost(queue)).isTrue();
    // The node may only be frozen, so its part of a transaction is kept until it answers.
    List<QueueRef> both = List.of(queue, durable);
    Commit.Publish part = new Commit.Publish(message("t"), PublishOptions.NONE, both);
    cluster.broker(2).commit(new Commit(List.of(part), List.of())).get(60, TimeUnit.SECONDS);
    TestCluster.await(() -> Collections.max(cluster.gauges("quorate.outbox.age.seconds")) > 1);
    cluster.start(1);
    cluster.awaitReady();
    TestCluster.await(() -> Collections.max(cluster.gauges("quorate.outbox.messages")) == 0);
    TestCluster.await(() -> cluster.broker(2).catalog().queue("/", "transient") == null);
    CatalogResult again =
        cluster
            .broker(1)
            .changeCatalog(
                new CatalogChange.DeclareQueue(
                    "/", "transient", false, false, false, null, QueueRef.localShard(1), Map.of()))
            .get(20, TimeUnit.SECONDS);
    QueueRef second = ((CatalogResult.Queue) again).queue().ref();
    // A message is unrouted until node 2 has a link to node 1 again.
    TestCluster.await(() -> outcomeOfPublish(2, second) == Outcome.ACCEPTED);
    TestCluster.await(() -> outcomeOfPublish(3, second) == Outcome.ACCEPTED);
    assertThat(cluster.broker(2).isLost(second)).isFalse();
    GetResult got = cluster.broker(3).get(second, true).get(20, TimeUnit.SECONDS);
    assertThat(got.delivery().getMessage().getBody().toStringUtf8()).isEqualTo("c");
  }

  @Test
  void requeuesMessagesOfAGetThatTimedOut() throws Exception {
    QueueRef queue = tenMessagesWithShortTimeout("timeout");
    int leader = stopFollowers();
    Broker broker = cluster.broker(leader);
    Collector collector = new Collector();
    CompletableFuture<?> get = broker.get(queue, false);
    awaitNoLeader(leader);
    CompletableFuture<?> consume =
        broker.consume(queue, new ConsumerOptions(false, false, 0, 3), collector);
    assertThat(get).failsWithin(Duration.ofSeconds(10));
    assertThat(consume).failsWithin(Duration.ofSeconds(10));
    startFollowers(leader);
    TestCluster.await(() -> stats(broker, queue).ready() == 10);
    QueueStats stats = stats(broker, queue);
    assertThat(stats.unacked()).isZero();
    assertThat(stats.consumers()).isZero();
    assertThat(collector.deliveries).isEmpty();
  }

  /**
   * The next leader may have the purge in its log, if the last one proposed it before it lost its
   * majority. Then all messages are purged, otherwise none.
   */
  @Test
  void aPurgeThatTimedOutIsAtomic() throws Exception {
    QueueRef queue = tenMessagesWithShortTimeout("purge");
    int leader = stopFollowers();
    CompletableFuture<?> purge = cluster.broker(leader).purge(queue);
    awaitNoLeader(leader);
    assertThat(purge).failsWithin(Duration.ofSeconds(10));
    startFollowers(leader);
    TestCluster.await(() -> outcomeOfPublish(leader, queue) == Outcome.ACCEPTED);
    long ready = stats(cluster.broker(leader), queue).ready();
    // A publish that failed during the election may have been applied too.
    assertThat(ready % 10).isBetween(1L, 9L);
    assertThat(ready).isLessThan(20);
    for (int node = 1; node <= 3; node++) {
      Broker broker = cluster.broker(node);
      TestCluster.await(() -> stats(broker, queue).ready() == ready);
    }
    awaitReply(() -> cluster.broker(leader).purge(queue));
    assertThat(stats(cluster.broker(leader), queue).ready()).isZero();
  }

  @Test
  void aTransferToAStoppedNodeIsRefused() {
    int leader = cluster.leader(1, 0);
    int stopped = leader % 3 + 1;
    int third = stopped % 3 + 1;
    cluster.stop(stopped);
    for (int asked : List.of(leader, third)) {
      assertThat(cluster.member(asked).status().transferLeadership(0, stopped))
          .failsWithin(Duration.ofSeconds(20))
          .withThrowableOfType(ExecutionException.class)
          .havingCause()
          .isInstanceOf(RefusedException.class)
          .withMessageContaining("transfer")
          .withMessageNotContaining("Exception");
    }
  }

  private QueueRef tenMessagesWithShortTimeout(String name) throws Exception {
    cluster.close();
    cluster = new TestCluster(directory.resolve(name), 3).requestTimeoutMs(2_000).startAll();
    CatalogChange change =
        new CatalogChange.DeclareQueue("/", "q", true, false, false, null, 0, Map.of());
    CatalogResult declared = awaitReply(() -> cluster.broker(1).changeCatalog(change));
    QueueRef queue = ((CatalogResult.Queue) declared).queue().ref();
    for (int i = 0; i < 10; i++) {
      assertThat(outcomeOfPublish(1, queue)).isEqualTo(Outcome.ACCEPTED);
    }
    return queue;
  }

  private int stopFollowers() {
    int leader = cluster.leader(1, 0);
    for (int node = 1; node <= 3; node++) {
      if (node != leader) {
        cluster.stop(node);
      }
    }
    return leader;
  }

  private void startFollowers(int leader) throws IOException {
    for (int node = 1; node <= 3; node++) {
      if (node != leader) {
        cluster.start(node);
      }
    }
    cluster.awaitReady();
  }

  private void awaitNoLeader(int node) {
    TestCluster.await(
        () ->
            cluster.member(node).status().groups().stream()
                .anyMatch(group -> group.id() == 0 && group.leader() == null));
  }

  private static QueueStats stats(Broker broker, QueueRef queue) {
    return awaitReply(() -> broker.stats(queue));
  }

  /** Repeats an idempotent request: the short timeout also ends those that are only slow. */
  static <T> T awaitReply(Supplier<CompletableFuture<T>> request) {
    CompletableFuture<T> reply = new CompletableFuture<>();
    TestCluster.await(
        () -> request.get().thenApply(reply::complete).exceptionally(failure -> false).join());
    return reply.join();
  }

  private Outcome outcomeOfPublish(int node, QueueRef queue) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    cluster
        .broker(node)
        .publish(message("c"), PublishOptions.NONE, List.of(queue), outcome::complete);
    return outcome.orTimeout(20, TimeUnit.SECONDS).join();
  }
}
