package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which queues a leader reports when it is asked every second. */
class StuckQueuesTest {
  private SteppedShard shard = new SteppedShard(Set.of(1), false, event -> {});

  private void start(Map<String, Object> arguments, int credit) {
    shard.declareWith(arguments);
    shard.frontend(1).connect();
    shard
        .frontend(1)
        .client
        .consume(
            new QueueRef(1, SimRaft.SHARD),
            new ConsumerOptions(false, false, 0, credit),
            new DeliveryListener() {
              @Override
              public void onDeliveries(List<Delivery> deliveries) {}

              @Override
              public void onQueueDeleted() {}
            });
    shard.settle();
  }

  private void publish() {
    shard
        .frontend(1)
        .client
        .publish(
            Enqueue.newBuilder().setMessage(Message.getDefaultInstance()).addQueueIds(1),
            0,
            outcome -> {});
    shard.settle();
  }

  private Map<Long, Integer> lookThreeTimes() {
    shard.lookForStuckQueues();
    shard.lookForStuckQueues();
    return shard.lookForStuckQueues();
  }

  @Test
  void aQueueThatConfirmsButDoesNotDeliverIsReportedUntilItDeliversAgain() {
    start(Map.of(), 10);
    shard.hasLease = false;
    publish();
    assertThat(lookThreeTimes()).isEqualTo(Map.of(1L, 2));
    publish();
    assertThat(lookThreeTimes()).isEqualTo(Map.of(1L, 5));

    shard.hasLease = true;
    publish();
    shard.hasLease = false;
    publish();
    assertThat(shard.lookForStuckQueues()).isEmpty();

    shard.deleteDefinition(1);
    assertThat(lookThreeTimes()).isEmpty();
  }

  @Test
  void aQueueThatWaitsForItsConsumerIsNotStuck() {
    start(Map.of(), 1);
    publish();
    publish();
    assertThat(lookThreeTimes()).isEmpty();
  }

  @Test
  void aQueueThatKeepsItsRateIsNotStuck() {
    start(Map.of("x-max-delivery-rate", 1), 10);
    publish();
    publish();
    assertThat(lookThreeTimes()).isEmpty();
  }

  @Test
  void aQueueThatWaitsForTheHandoverOfConsumersIsNotStuck() {
    shard = new SteppedShard(Set.of(1, 2), false, event -> {});
    shard.frontend(2).connect();
    start(Map.of(), 10);
    shard.becomeLeader(2);
    shard.commit();
    shard.frontend(1).connect();
    shard.hasLease = false;
    publish();
    assertThat(lookThreeTimes()).isEmpty();

    shard.frontend(2).connect();
    publish();
    assertThat(lookThreeTimes()).containsOnlyKeys(1L);
  }
}
