package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Enqueue;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayList;
import java.util.List;

/** A few messages for many queues, which have one consumer each on the same node. */
final class FanOut {

  private final Simulation sim;
  private final SimTime time;
  private final List<SimConsumer> consumers = new ArrayList<>();
  private int published;

  FanOut(Simulation sim) {
    this.sim = sim;
    this.time = sim.time();
  }

  /** Subscribes and publishes, if the nodes are there. */
  void start() {
    SimProcess subscriber = sim.anyProcess();
    if (sim.fanOutQueues().isEmpty() || !subscriber.responsive()) {
      return;
    }
    boolean noAck = !time.oneIn(3);
    for (long queue : sim.fanOutQueues()) {
      consume(subscriber, queue, noAck);
    }
    for (int i = time.between(1, 3); i > 0; i--) {
      time.after(time.between(100_000, 200_000), this::publish);
    }
  }

  private void consume(SimProcess process, long queue, boolean noAck) {
    SimConsumer consumer = new SimConsumer(sim, process, queue, noAck, true);
    consumers.add(consumer);
    consumer.consume(10, 0, false);
  }

  private void publish() {
    SimProcess process = sim.anyProcess();
    if (!process.responsive()) {
      return;
    }
    List<Long> queues = sim.fanOutQueues();
    String name = "fan" + process + "." + ++published;
    int bytes = sim.features().fanOutBytes();
    Enqueue.Builder enqueue =
        Enqueue.newBuilder().addAllQueueIds(queues).setMessage(SimMessages.named(name, bytes));
    Enqueue sent = enqueue.build();
    process
        .client()
        .publish(
            enqueue, bytes, (Outcome outcome) -> sim.oracle().clients().published(sent, outcome));
  }

  /** Consumes what consumers that have ended with their node have left. */
  void drain() {
    for (long queue : sim.fanOutQueues()) {
      if (sim.oracle().count(queue) > 0) {
        consume(sim.process(1), queue, false);
      }
    }
  }
}
