package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.client.ShardClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No delivery waits for the delay of acks. No time passes here, so that delay never ends. */
class AwaitedAcksTest {

  private static final QueueRef QUEUE = new QueueRef(1, SimRaft.SHARD);

  private final SteppedShard shard = new SteppedShard(Set.of(1), false, event -> {}, 50_000);
  private final ShardClient client = shard.frontend(1).client;

  @ParameterizedTest
  @ValueSource(strings = {"x-message-groups", "x-single-active-consumer"})
  void anAckForWhichAnotherConsumerWaitsIsNotDelayed(String argument) {
    long first = consumeOneMessage(argument);
    List<Long> received = new ArrayList<>();
    consume(5, received);
    publish();
    assertThat(received).isEmpty();

    ack(first);

    assertThat(received).containsExactly(2L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"x-without-effect", "x-single-active-consumer"})
  void otherAcksAreDelayed(String argument) {
    ack(consumeOneMessage(argument));
    assertThat(shard.committed()).noneMatch(Operation::hasAck);

    publish();

    assertThat(shard.committed()).anyMatch(Operation::hasAck);
  }

  /** Returns the id of the consumer. */
  private long consumeOneMessage(String argument) {
    shard.declareWith(Map.of(argument, true));
    shard.frontend(1).connect();
    shard.settle();
    List<Long> received = new ArrayList<>();
    long consumer = consume(0, received);
    publish();
    assertThat(received).containsExactly(1L);
    return consumer;
  }

  private long consume(long priority, List<Long> received) {
    CompletableFuture<ConsumerHandle> handle =
        client.consume(
            QUEUE,
            new ConsumerOptions(false, false, priority, 1),
            new DeliveryListener() {
              @Override
              public void onDeliveries(List<Delivery> deliveries) {
                deliveries.forEach(delivery -> received.add(delivery.getPosition()));
              }

              @Override
              public void onQueueDeleted() {
                throw new AssertionError("the consumer was ended");
              }
            });
    shard.settle();
    assertThat(handle).isDone();
    return handle.join().id();
  }

  private void publish() {
    Enqueue.Builder enqueue =
        Enqueue.newBuilder().setMessage(Message.getDefaultInstance()).addQueueIds(1).setGroup(7);
    client.publish(enqueue, 0, outcome -> {});
    shard.settle();
  }

  private void ack(long consumer) {
    client.ack(QUEUE, consumer, new long[] {1}, false, outcome -> {});
    shard.settle();
  }
}
