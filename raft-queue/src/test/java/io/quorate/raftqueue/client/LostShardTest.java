package io.quorate.raftqueue.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.Attached;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.RefusedOperation;
import io.quorate.log.v1.Session;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The test plays a shard that ends while a real client has messages on their way to it. */
class LostShardTest {
  private final List<Outcome> outcomes = new ArrayList<>();
  private ShardClient client;
  private long attachment;

  @Test
  void theQueuesOfAnUnreachableNodeCountAsDeleted() {
    begin(QueueRef.localShard(2));
    publish();
    client.leaderLost();
    client.abandonAfter(1);
    publish();
    assertThat(outcomes).containsExactly(Outcome.UNROUTED, Outcome.UNROUTED);
  }

  @Test
  void theQueuesOfARestartedNodeCountAsDeleted() {
    begin(QueueRef.localShard(2));
    publish();
    attach(Attached.newBuilder());
    assertThat(outcomes).containsExactly(Outcome.UNROUTED);
  }

  @Test
  void aReplicatedShardThatHasLostTheSessionRejects() {
    begin(0);
    publish();
    attach(Attached.newBuilder());
    assertThat(outcomes).containsExactly(Outcome.REJECTED);
  }

  @Test
  void theRefusalOfAQueueThatLivesStaysOne() {
    begin(QueueRef.localShard(2));
    publish();
    attach(
        Attached.newBuilder()
            .setLastSequence(2)
            .addRefused(RefusedOperation.newBuilder().setSequence(2)));
    assertThat(outcomes).containsExactly(Outcome.REJECTED);
  }

  /** The node may only be frozen, so the outbox has to keep its part. */
  @Test
  void thePartOfATransactionIsRejected() {
    begin(QueueRef.localShard(2));
    client.send(Operation.newBuilder().setEnqueue(Enqueue.newBuilder()).build(), outcomes::add);
    client.leaderLost();
    client.abandonAfter(1);
    assertThat(outcomes).containsExactly(Outcome.REJECTED);
  }

  /** Leaves a session with one confirmed message, which a restarted shard does not know. */
  private void begin(int shard) {
    client =
        new ShardClient(shard, Session.getDefaultInstance(), new AtomicLong(), bytes -> {}, null);
    attach(Attached.newBuilder());
    publish();
    client.receive(FromShard.newBuilder().setAttachment(attachment).setAppliedSequence(1).build());
    assertThat(outcomes).containsExactly(Outcome.ACCEPTED);
    outcomes.clear();
  }

  private void publish() {
    client.publish(Enqueue.newBuilder(), 1, outcomes::add);
  }

  private void attach(Attached.Builder answer) {
    client.leaderFound(
        new LeaderRoute() {
          @Override
          public void schedule(Runnable sender) {
            sender.run();
          }

          @Override
          public void send(ToShard message) {
            attachment = message.getAttachment();
          }
        });
    client.receive(FromShard.newBuilder().setAttachment(attachment).setAttached(answer).build());
  }
}
