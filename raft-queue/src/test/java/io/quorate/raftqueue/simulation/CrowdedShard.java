package io.quorate.raftqueue.simulation;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.queue.leader.context.LeaderContext.Bounds;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** A shard with two nodes, for tests with many messages, consumers or queues. */
final class CrowdedShard {

  final List<String> events = new ArrayList<>();
  final SteppedShard shard;

  CrowdedShard(boolean isAutoDelete, int ackDelayUs, int sliceSteps, long unacked) {
    shard = new SteppedShard(Set.of(1, 2), isAutoDelete, events::add, ackDelayUs);
    Bounds usual = Bounds.DEFAULT;
    shard.setBounds(
        new Bounds(
            usual.operationBytes(),
            usual.letterSpan(),
            usual.burstSteps(),
            sliceSteps,
            usual.idleMs(),
            unacked));
    shard.setTime(1);
    for (int node = 1; node <= 2; node++) {
      client(node).limitSlices(sliceSteps);
      shard.frontend(node).connect();
    }
    shard.settle();
    shard.endTimeout(SteppedShard.RECONNECT_GRACE);
    shard.settle();
  }

  static QueueRef queue(long id) {
    return new QueueRef(id, SimRaft.SHARD);
  }

  ShardClient client(int node) {
    return shard.frontend(node).client;
  }

  static Enqueue.Builder message(long queueId) {
    Enqueue.Builder enqueue = Enqueue.newBuilder().addQueueIds(queueId);
    enqueue.getMessageBuilder().setBody(ByteString.EMPTY);
    return enqueue;
  }

  void publish(long queueId, int count, UnaryOperator<Enqueue.Builder> options) {
    for (int i = 0; i < count; i++) {
      client(1).publish(options.apply(message(queueId)), 1, outcome -> {});
    }
  }

  /** Commits the entries that are in flight, and passes on what follows from them. */
  boolean runRound() {
    shard.endTimeout(0);
    shard.run();
    boolean isBusy = false;
    while (shard.commitOne(true)) {
      isBusy = true;
    }
    shard.run();
    for (int node = 1; node <= 2; node++) {
      isBusy |= shard.frontend(node).receive();
    }
    shard.run();
    return isBusy || shard.hasProposals() || shard.timeouts().contains(0L);
  }

  void settle() {
    boolean isBusy = true;
    while (isBusy) {
      isBusy = runRound();
    }
  }

  /** A consumer that acks nothing by itself. */
  final class Holder implements DeliveryListener {
    final List<Delivery> received = new ArrayList<>();
    private final CompletableFuture<ConsumerHandle> handle;

    Holder(int node, long queueId, int credit) {
      this(node, queueId, new ConsumerOptions(false, false, 0, credit));
    }

    Holder(int node, long queueId, ConsumerOptions options) {
      handle = client(node).consume(queue(queueId), options, this);
    }

    ConsumerHandle handle() {
      return handle.join();
    }

    /** Returns the positions of what it has received since the last call. */
    long[] takePositions() {
      long[] positions = received.stream().mapToLong(Delivery::getPosition).toArray();
      received.clear();
      return positions;
    }

    @Override
    public void onDeliveries(List<Delivery> deliveries) {
      received.addAll(deliveries);
    }

    @Override
    public void onQueueDeleted() {}
  }
}
