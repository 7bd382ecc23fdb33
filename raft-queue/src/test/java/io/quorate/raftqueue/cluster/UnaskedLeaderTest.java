package io.quorate.raftqueue.cluster;

import static io.quorate.raftqueue.cluster.ClusterMemberTest.awaitReply;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No message is lost by a decision that was made without the leader of its queue. */
@Tag("cluster")
class UnaskedLeaderTest {
  private static final Message MESSAGE = Message.newBuilder().setRoutingKey("target").build();

  @TempDir Path directory;

  private static <T> T await(CompletableFuture<T> future) {
    return future.orTimeout(60, TimeUnit.SECONDS).join();
  }

  private static QueueRef declare(
      Broker broker, String name, int shard, Map<String, Object> arguments) {
    CatalogChange change =
        new CatalogChange.DeclareQueue("/", name, shard >= 0, false, false, null, shard, arguments);
    return ((CatalogResult.Queue) awaitReply(() -> broker.changeCatalog(change))).queue().ref();
  }

  private static Commit.Publish publish(QueueRef queue, boolean needsRoom) {
    return new Commit.Publish(MESSAGE, PublishOptions.NONE, List.of(queue), needsRoom, false);
  }

  private static void commit(Broker broker, Commit.Publish... messages) {
    await(broker.commit(new Commit(List.of(messages), List.of())));
  }

  @Test
  void commandsThatCountedOnTheSameRoomPushNothingOut() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef home = declare(broker, "home", 0, Map.of());
      QueueRef target =
          declare(broker, "target", QueueRef.localShard(1), Map.of("x-max-length", 2));

      for (int command = 0; command < 2; command++) {
        commit(broker, publish(home, false), publish(target, true), publish(target, true));
      }
      TestCluster.await(() -> await(broker.stats(target)).published().total() == 4);
      assertThat(await(broker.stats(target)).ready()).isEqualTo(4);

      commit(broker, publish(target, false));
      TestCluster.await(() -> await(broker.stats(target)).dropped().overLength() == 1);
      assertThat(await(broker.stats(target)).ready()).isEqualTo(4);
    }
  }

  @Test
  void deadLettersOutliveTheirPolicyAndADeletionWithoutALeader() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3).replication(1).steady().requestTimeoutMs(2_000).startAll()) {
      int node = cluster.leader(1, -1);
      int shard = cluster.leader(1, 0) == node ? 1 : 0;
      int absent = cluster.leader(1, shard);
      Broker broker = cluster.broker(node);
      Map<String, Object> rules =
          Map.of("dead-letter-exchange", "", "dead-letter-strategy", "at-least-once");
      PolicyDefinition letters =
          new PolicyDefinition("/", "letters", false, "source", "queues", 0, rules);
      awaitReply(() -> broker.changeCatalog(new CatalogChange.PutPolicy(letters)));
      QueueRef source = declare(broker, "source", shard, Map.of("x-max-length", 0));
      QueueRef plain = declare(broker, "plain", shard, Map.of());
      commit(broker, publish(source, false), publish(plain, false));
      TestCluster.await(() -> awaitReply(() -> broker.stats(source)).deadLetters() == 1);
      awaitReply(() -> broker.changeCatalog(new CatalogChange.DeletePolicy("/", "letters", false)));
      cluster.stop(absent);

      await(
          CompletableFuture.allOf(
              broker.delete(source, DeleteCondition.NONE),
              broker.delete(plain, DeleteCondition.NONE)));

      assertThat(broker.catalog().queue("/", "amq.deleted-" + source.id())).isNotNull();
      QueueRef target = declare(broker, "target", QueueRef.localShard(node), Map.of());
      cluster.start(absent);
      TestCluster.await(() -> awaitReply(() -> broker.stats(target)).ready() == 1);
      TestCluster.await(() -> broker.catalog().queue(source.id()) == null);
      TestCluster.await(() -> broker.catalog().queue(plain.id()) == null);
    }
  }
}
