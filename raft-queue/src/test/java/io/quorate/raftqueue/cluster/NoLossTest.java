package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.cluster.ClusterMemberTest.Collector;
import io.quorate.raftqueue.thread.Activity;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Confirmed messages arrive at the real bounds of links and queues, and after a recovery. */
@Tag("cluster")
class NoLossTest {

  /** Each message expires at once, and goes to the queue that its routing key names. */
  private static final Map<String, Object> FORWARDS_ALL =
      Map.of(
          "x-message-ttl",
          0,
          "x-dead-letter-exchange",
          "",
          "x-dead-letter-strategy",
          "at-least-once",
          "x-overflow",
          "reject-publish");

  @TempDir Path directory;

  private static <T> T await(CompletableFuture<T> future) {
    return future.orTimeout(60, TimeUnit.SECONDS).join();
  }

  private static QueueRef declare(
      Broker broker, String name, int shard, Map<String, Object> arguments) {
    CatalogChange change =
        new CatalogChange.DeclareQueue("/", name, shard >= 0, false, false, null, shard, arguments);
    return ((CatalogResult.Queue) await(broker.changeCatalog(change))).queue().ref();
  }

  private static Message message(String key, int bytes) {
    return Message.newBuilder()
        .setRoutingKey(key)
        .setBody(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  private static void publish(Broker broker, Message message, List<QueueRef> queues, int times) {
    List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      CompletableFuture<Outcome> outcome = new CompletableFuture<>();
      broker.publish(message, PublishOptions.NONE, queues, outcome::complete);
      outcomes.add(outcome);
    }
    assertThat(outcomes.stream().map(NoLossTest::await)).containsOnly(Outcome.ACCEPTED);
  }

  private static void awaitReady(Broker broker, QueueRef queue, long messages) {
    TestCluster.await(() -> await(broker.stats(queue)).ready() == messages);
  }

  @Test
  void consumersWithoutAcksAtAnotherNodeGetEachCopyOfALargeMessage() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2).replication(1).steady().startAll()) {
      Broker other = cluster.broker(3 - cluster.leader(1, 0));
      Collector collector = new Collector();
      List<QueueRef> queues = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        queues.add(declare(other, "q" + i, 0, Map.of()));
        await(other.consume(queues.get(i), new ConsumerOptions(true, false, 0, 10), collector));
      }

      publish(other, message("", 2 << 20), queues, 1);

      TestCluster.await(() -> collector.deliveries.size() == queues.size());
    }
  }

  @Test
  void aDrainThatWakesTheLeaderGetsWhatIsReady() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef queue = declare(broker, "q", 0, Map.of());
      publish(broker, message("", 1), List.of(queue), 2);
      Collector collector = new Collector();
      ConsumerHandle consumer =
          await(broker.consume(queue, new ConsumerOptions(false, false, 0, 1), collector));
      TestCluster.await(() -> collector.deliveries.size() == 1);
      Thread.sleep(Activity.IDLE_MS + 1_000);

      consumer.grant(1, 0);
      await(consumer.drain());

      assertThat(collector.deliveries).hasSize(2);
    }
  }

  @Test
  void deadLettersPassThoseWithoutADestinationWhichArriveLater() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef source = declare(broker, "source", 0, FORWARDS_ALL);
      QueueRef alive = declare(broker, "alive", 1, Map.of());
      QueueRef full =
          declare(broker, "full", 1, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));

      publish(broker, message("full", 1), List.of(source), 2);
      publish(broker, message("gone", 1), List.of(source), 2_500);
      publish(broker, message("alive", 1), List.of(source), 2_500);

      awaitReady(broker, alive, 2_500);
      awaitReady(broker, declare(broker, "gone", 1, Map.of()), 2_500);
      assertThat(await(broker.purge(full))).isEqualTo(1);
      awaitReady(broker, full, 1);
      TestCluster.await(() -> await(broker.stats(source)).deadLetters() == 0);
      assertThat(await(broker.stats(source)).dropped().deadLettered()).isEqualTo(5_002);
      awaitReady(broker, alive, 2_500);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"drop-head", "reject-publish-dlx"})
  void deadLettersOutliveTheirPolicyAndARestart(String overflow) throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      Map<String, Object> keys =
          Map.of(
              "max-length",
              0L,
              "overflow",
              overflow,
              "dead-letter-exchange",
              "",
              "dead-letter-routing-key",
              "target",
              "dead-letter-strategy",
              "at-least-once");
      await(
          broker.changeCatalog(
              new CatalogChange.PutPolicy(
                  new PolicyDefinition("/", "move", false, "source", "queues", 0, keys))));
      QueueRef source = declare(broker, "source", 0, Map.of());
      for (int i = 0; i < 300; i++) {
        broker.publish(message("other", 1), PublishOptions.NONE, List.of(source), outcome -> {});
      }
      TestCluster.await(() -> await(broker.stats(source)).deadLetters() == 300);
      await(broker.changeCatalog(new CatalogChange.DeletePolicy("/", "move", false)));
      cluster.stop(1);
      cluster.start(1);
      cluster.awaitReady();

      awaitReady(cluster.broker(1), declare(cluster.broker(1), "target", 1, Map.of()), 300);
    }
  }

  @Test
  void waitingDeadLettersKeepTheirStrategyUnderAnotherPolicy() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      Map<String, Object> strategy = Map.of("dead-letter-strategy", "at-least-once");
      await(
          broker.changeCatalog(
              new CatalogChange.PutPolicy(
                  new PolicyDefinition("/", "keep", false, "source", "queues", 0, strategy))));
      QueueRef source =
          declare(broker, "source", 0, Map.of("x-max-length", 0, "x-dead-letter-exchange", ""));
      publish(broker, message("target", 1), List.of(source), 10);
      TestCluster.await(() -> await(broker.stats(source)).deadLetters() == 10);

      await(broker.changeCatalog(new CatalogChange.DeletePolicy("/", "keep", false)));
      publish(broker, message("target", 1), List.of(source), 1);
      Thread.sleep(1_500); // The queue tries again each second.

      awaitReady(broker, declare(broker, "target", 1, Map.of()), 11);
    }
  }

  @Test
  void aFullTargetDoesNotTakeOverADeadLetterThatItsSourceKeeps() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef source = declare(broker, "source", 0, FORWARDS_ALL);
      QueueRef target =
          declare(
              broker,
              "target",
              1,
              Map.of(
                  "x-max-length",
                  1,
                  "x-overflow",
                  "reject-publish-dlx",
                  "x-dead-letter-exchange",
                  "missing"));
      publish(broker, message("target", 1), List.of(source), 2);
      awaitReady(broker, target, 1);
      Thread.sleep(1_500); // The queue tries again each second.

      assertThat(await(broker.purge(target))).isEqualTo(1);

      awaitReady(broker, target, 1);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, -1})
  void aMessageStaysInItsQueueIfTheTargetOfItsMoveIsDeleted(int shard) throws Exception {
    int targetShard = shard < 0 ? QueueRef.localShard(1) : shard;
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef source = declare(broker, "source", 0, Map.of());
      QueueRef target = declare(broker, "target", targetShard, Map.of());
      publish(broker, message("", 1), List.of(source), 1);
      await(broker.delete(target, new DeleteCondition(false, true, false)));
      Commit.Publish copy =
          new Commit.Publish(message("", 1), PublishOptions.NONE, List.of(target), true, true);
      Commit.Withdrawal withdrawal = new Commit.Withdrawal(source, List.of(1L), null);
      Commit move = new Commit(List.of(copy), List.of(), List.of(), List.of(withdrawal));

      assertThatThrownBy(() -> await(broker.commit(move))).hasMessageContaining("had no effect");

      awaitReady(broker, source, 1);
    }
  }

  @Test
  void aQueueExpiresAfterItHasForwardedWhatExpiredBefore() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef source = declare(broker, "source", 0, FORWARDS_ALL);
      declare(broker, "source-without-letters", 0, Map.of());
      publish(broker, message("target", 1), List.of(source), 2_500);
      await(
          broker.changeCatalog(
              new CatalogChange.PutPolicy(
                  new PolicyDefinition(
                      "/", "brief", false, "source", "queues", 0, Map.of("expires", 1L)))));
      TestCluster.await(() -> broker.catalog().queue("/", "source-without-letters") == null);

      awaitReady(broker, declare(broker, "target", 1, Map.of()), 2_500);
      TestCluster.await(() -> broker.catalog().queue("/", "source") == null);
    }
  }

  @Test
  void aQueueThatIsLostWithItsNodeHoldsBackNoDeadLetters() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      Broker broker = cluster.broker(1);
      Map<String, Object> fansOut = new HashMap<>(FORWARDS_ALL);
      fansOut.put("x-dead-letter-exchange", "amq.fanout");
      QueueRef source = declare(broker, "source", 0, fansOut);
      QueueRef target = declare(broker, "target", 0, Map.of());
      await(
          cluster
              .broker(3)
              .changeCatalog(
                  new CatalogChange.DeclareQueue(
                      "/",
                      "monitor",
                      false,
                      false,
                      false,
                      null,
                      QueueRef.localShard(3),
                      Map.of())));
      for (String queue : List.of("target", "monitor")) {
        await(
            broker.changeCatalog(
                new BindingDefinition("/", "amq.fanout", true, queue, "", Map.of()).toBind()));
      }
      cluster.stop(3);
      publish(broker, message("", 1), List.of(source), 2_500);

      TestCluster.await(() -> await(broker.stats(source)).deadLetters() == 0);
      awaitReady(broker, target, 2_500);
    }
  }

  @Test
  void replacedValuesAreCountedApartFromThoseOverTheLengthLimit() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef values =
          declare(broker, "values", 0, Map.of("x-last-value", true, "x-max-length", 2));

      publish(broker, message("a", 1), List.of(values), 4);
      TestCluster.await(() -> await(broker.stats(values)).dropped().replaced() == 3);
      assertThat(await(broker.stats(values)).dropped().overLength()).isZero();

      publish(broker, message("b", 1), List.of(values), 1);
      publish(broker, message("c", 1), List.of(values), 1);
      TestCluster.await(() -> await(broker.stats(values)).dropped().overLength() == 1);
      assertThat(await(broker.stats(values)).dropped().replaced()).isEqualTo(3);
    }
  }

  @Test
  void aShardThatBeginsEmptyForwardsUnderNewNumbers() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2).replication(1).startAll()) {
      int kept = cluster.leader(1, 0) == 1 ? 0 : 1;
      assertThat(cluster.leader(1, 1 - kept)).isEqualTo(2);
      QueueRef source = declare(cluster.broker(1), "source", 1 - kept, FORWARDS_ALL);
      QueueRef home = declare(cluster.broker(1), "home", 1 - kept, Map.of());
      QueueRef target = declare(cluster.broker(1), "target", kept, Map.of());
      forward(cluster.broker(1), source, home, target);
      awaitReady(cluster.broker(1), target, 2);

      cluster.stop(2);
      cluster.stop(1);
      cluster.lose(2);
      cluster.start(1);
      cluster.awaitReady();
      forward(cluster.broker(1), source, home, target);

      awaitReady(cluster.broker(1), target, 4);
    }
  }

  /** Sends the target one dead letter, and one message of a transaction in the other shard. */
  private static void forward(Broker broker, QueueRef source, QueueRef home, QueueRef target) {
    publish(broker, message("target", 1), List.of(source), 1);
    Commit.Publish larger =
        new Commit.Publish(message("home", 100), PublishOptions.NONE, List.of(home));
    Commit.Publish smaller =
        new Commit.Publish(message("target", 1), PublishOptions.NONE, List.of(target));
    await(broker.commit(new Commit(List.of(larger, smaller), List.of())));
  }

  @Test
  void deadLettersOutliveTheDeletionOfTheirQueueAndARestart() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef source = declare(broker, "source", 0, FORWARDS_ALL);
      publish(broker, message("target", 1), List.of(source), 2_500);

      await(broker.delete(source, DeleteCondition.NONE));
      await(broker.delete(source, DeleteCondition.NONE)); // by a client that had found it too

      assertThat(declare(broker, "source", 0, Map.of())).isNotEqualTo(source);
      assertThat(broker.catalog().queue("/", "amq.deleted-" + source.id())).isNotNull();
      assertThat(await(broker.stats(source)).deadLetters()).isEqualTo(2_500);
      cluster.stop(1);
      cluster.start(1);
      cluster.awaitReady();
      awaitReady(cluster.broker(1), declare(cluster.broker(1), "target", 1, Map.of()), 2_500);
      TestCluster.await(() -> cluster.broker(1).catalog().queue(source.id()) == null);
    }
  }
}
