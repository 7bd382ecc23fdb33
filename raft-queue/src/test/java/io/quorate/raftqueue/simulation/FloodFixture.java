package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.client.ShardClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** One queue with a long backlog at a leader that can fail over, and consumers that never ack. */
abstract class FloodFixture {
  static final QueueRef QUEUE = new QueueRef(1, SimRaft.SHARD);

  final SteppedShard shard = new SteppedShard(Set.of(1), false, event -> {});
  int refused;

  final class Worker implements DeliveryListener {
    final List<Delivery> received = new ArrayList<>();
    final ConsumerHandle handle;

    Worker(boolean isAutoAck) {
      CompletableFuture<ConsumerHandle> started =
          client()
              .consume(
                  QUEUE,
                  new ConsumerOptions(isAutoAck, false, 0, 0, Long.MAX_VALUE, false, 0),
                  this);
      settle();
      assertThat(started).isCompleted();
      handle = started.join();
    }

    List<Long> take(int count) {
      int before = received.size();
      handle.grant(count, 0);
      settle();
      return received.stream().skip(before).map(Delivery::getPosition).toList();
    }

    void requeue(List<Long> positions) {
      client()
          .requeue(
              QUEUE, handle.id(), positions.stream().mapToLong(at -> at).toArray(), outcome -> {});
      settle();
    }

    @Override
    public void onDeliveries(List<Delivery> deliveries) {
      received.addAll(deliveries);
    }

    @Override
    public void onQueueDeleted() {
      throw new AssertionError("the queue is deleted");
    }
  }

  ShardClient client() {
    return shard.frontend(1).client;
  }

  void start(Map<String, Object> arguments) {
    shard.declareWith(arguments);
    attach();
  }

  private void attach() {
    settle();
    shard.frontend(1).connect();
    settle();
    shard.endTimeout(SteppedShard.RECONNECT_GRACE);
    settle();
  }

  void settle() {
    shard.settle();
    while (shard.timeouts().stream().anyMatch(ms -> ms <= 1)) { // a search or a release goes on
      shard.endTimeout(0);
      shard.endTimeout(1);
      shard.settle();
    }
  }

  void publish(int count, Supplier<Enqueue.Builder> messages) {
    for (int i = 1; i <= count; i++) {
      Enqueue.Builder enqueue = messages.get().addQueueIds(QUEUE.id());
      client().publish(enqueue, 1, outcome -> refused += outcome == Outcome.REJECTED ? 1 : 0);
      if (i % 200 == 0 || i == count) {
        settle();
      }
    }
  }

  /** The consumers are lost with their node. */
  void failOver() {
    shard.loseLeadership();
    shard.restart(1);
    shard.becomeLeader(shard.term() + 1);
    attach();
    shard.endTimeout(SteppedShard.SLOW_HANDOVER_TIMEOUT);
    settle();
  }
}
