package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.SharedPrefetch;
import java.util.ArrayDeque;

/** A worker whose consumers share one prefetch. It may get into a job that outlasts the run. */
final class SimChannel {
  private final Simulation sim;
  private final SimProcess process;
  private final int size;

  /** From this time on, it finishes no job until the queues are drained. */
  private final long stuckFromUs;

  private final SharedPrefetch slots = new SharedPrefetch();
  private final ArrayDeque<Runnable> parked = new ArrayDeque<>();
  private int unacked;
  private boolean isFlushRequested;

  SimChannel(Simulation sim, SimProcess process) {
    this.sim = sim;
    this.process = process;
    this.size = sim.time().between(1, 4);
    this.stuckFromUs =
        sim.time().oneIn(2) ? sim.time().now() + sim.time().between(0, 1_000_000) : Long.MAX_VALUE;
  }

  SharedPrefetch.Share add(ConsumerHandle consumer) {
    if (!parks()) {
      consumer.sharePrefetch(size);
    }
    return slots.add(consumer);
  }

  /** As release 0.4.0 does, which gives each consumer credit for the whole prefetch. */
  private boolean parks() {
    return sim.isMutated(Mutation.PREFETCH_KEPT_AT_NODE);
  }

  boolean isFree() {
    return unacked < size;
  }

  boolean isStuck() {
    return sim.time().now() >= stuckFromUs && !sim.draining();
  }

  /**
   * @param receive gives a message to the client
   */
  void onArrived(SimConsumer consumer, Runnable receive) {
    if (parks() && !isFree()) {
      parked.add(receive);
      return;
    }
    sim.check(
        isFree(), "q" + consumer.queueId(), "%s received beyond its shared prefetch", consumer);
    unacked++;
    receive.run();
  }

  void onReleased(int messages) {
    unacked -= messages;
    while (isFree() && !parked.isEmpty()) {
      unacked++;
      parked.remove().run();
    }
    requestFlush();
  }

  /** The connection's thread answers a little later than the node hears of a request. */
  void requestFlush() {
    if (!isFlushRequested) {
      isFlushRequested = true;
      process.later(
          sim.time().between(1, 500),
          () -> {
            isFlushRequested = false;
            slots.lend(size - unacked);
          });
    }
  }
}
