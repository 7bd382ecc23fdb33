package io.quorate.raftqueue.simulation;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.SharedPrefetch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A consumer that acks or requeues each message after a while. */
final class SimConsumer implements DeliveryListener {

  /** Room for a message or two. */
  private static final long WINDOW_BYTES = 12;

  /** More than any shared prefetch. */
  private static final int SHARED_CREDIT = 5;

  private final Simulation sim;
  private final SimProcess process;
  private final QueueRef queue;
  private final boolean auto;
  private final boolean drains;

  /** Whether it acks in transactions. */
  private final boolean transacts;

  /** Null unless it shares its prefetch. */
  private @Nullable SimChannel channel;

  private SharedPrefetch.@Nullable Share share;
  private @Nullable ConsumerHandle handle;
  private long granted;
  private long received;
  private long inFlightBytes;
  private boolean draining;
  // to be granted when the leader has taken back the credit
  private int owed;
  private boolean cancelling;
  private boolean cancelled;
  private boolean refused;
  private boolean timedOut;
  private boolean exclusive;
  private boolean takesOver;

  /** Another one may have its messages now, and it was not notified yet. */
  private boolean mayBeTakenOver;

  /** Whether only takeovers that had timed out before its own request can end it. */
  private boolean hasOnlyTimedOutRivals;

  private boolean ended;

  SimConsumer(Simulation sim, SimProcess process, long queue, boolean auto, boolean drains) {
    this.sim = sim;
    this.process = process;
    this.queue = new QueueRef(queue, SimRaft.SHARD);
    this.auto = auto;
    this.drains = drains;
    this.transacts =
        sim.transactions() && !drains && queue != Simulation.RESULTS && sim.time().oneIn(2);
  }

  /** Ends the other consumers of the queue; cancelled ones can still have messages. */
  void takeOver(int credit, List<SimConsumer> others) {
    takesOver = true;
    for (SimConsumer other : others) {
      other.mayBeTakenOver = true;
      other.hasOnlyTimedOutRivals = false;
    }
    consume(credit, 0, true);
  }

  /** Is requested while another one takes over. The others are in the order of their requests. */
  void competeWith(List<SimConsumer> others) {
    mayBeTakenOver = others.stream().anyMatch(other -> other.takesOver && other.mayRunYet(others));
    hasOnlyTimedOutRivals =
        mayBeTakenOver && others.stream().allMatch(other -> !other.takesOver || other.hasReply());
  }

  /** A request that timed out can still run, until the leader answers a later one of its node. */
  private boolean mayRunYet(List<SimConsumer> all) {
    return !hasReply()
        || (timedOut
            && all.stream()
                .skip(all.indexOf(this))
                .noneMatch(later -> later.process == process && later.wasAccepted()));
  }

  /** As a channel does, it grants credit only when it shares the prefetch. */
  void consumeIn(SimChannel shared, int priority) {
    channel = shared;
    consume(0, priority, false);
  }

  void consume(int credit, int priority, boolean exclusively) {
    granted = credit;
    exclusive = exclusively;
    if (exclusive) {
      sim.exclusiveRequested(queue.id());
    }
    ConsumerOptions options =
        new ConsumerOptions(auto, exclusive, priority, credit, WINDOW_BYTES, takesOver);
    process
        .client()
        .consume(queue, options, this)
        .whenComplete(
            (consuming, failure) -> {
              handle = consuming;
              refused = failure != null;
              if (consuming != null && channel != null) {
                share = channel.add(consuming);
                grant(SHARED_CREDIT);
              }
              timedOut =
                  failure != null
                      && failure.getCause() instanceof RefusedException refusal
                      && refusal.reason() == RefusedException.Reason.UNAVAILABLE;
              sim.log(
                  "q" + queue.id(),
                  "%s consumes from queue %d: %s",
                  this,
                  queue.id(),
                  failure == null ? "accepted" : failure.getMessage());
            });
  }

  @Override
  public void onDeliveries(List<Delivery> deliveries) {
    received += deliveries.size();
    sim.check(received <= granted, "q" + queue.id(), "%s received more than it granted", this);
    sim.check(!cancelled, "q" + queue.id(), "%s received a delivery after its cancel-ok", this);
    for (Delivery delivery : deliveries) {
      long bytes = MessageSize.payload(delivery.getMessage());
      inFlightBytes += bytes;
      sim.check(
          inFlightBytes - bytes < WINDOW_BYTES,
          "q" + queue.id(),
          "%s received more bytes than it has room for: %d",
          this,
          inFlightBytes);
      process.later(sim.time().between(10, 5_000), () -> write(bytes));
      if (channel == null) {
        sim.oracle().clients().received(this, process, queue.id(), auto, delivery);
      } else {
        share.takeBack(1);
        channel.onArrived(this, () -> receiveInChannel(delivery));
      }
    }
    if (channel != null) {
      return;
    }
    ConsumerHandle active = handle;
    if (auto) {
      sim.check(active != null, "", "%s received a delivery before its consume-ok", this);
      grant(deliveries.size());
    } else if (sim.time().oneIn(3)) {
      releaseLater(deliveries.stream().mapToLong(Delivery::getPosition).toArray());
    } else {
      deliveries.forEach(delivery -> releaseLater(new long[] {delivery.getPosition()}));
    }
  }

  private void receiveInChannel(Delivery delivery) {
    sim.oracle().clients().received(this, process, queue.id(), false, delivery);
    releaseLater(new long[] {delivery.getPosition()});
  }

  @Override
  public void onSlotRequest(int asked, int returned, boolean hasBacklog) {
    share.onRequest(asked, sim.isMutated(Mutation.SLOTS_NOT_RETURNED) ? 0 : returned, hasBacklog);
    channel.requestFlush();
  }

  private void leaveChannel() {
    if (share != null) {
      share.leave();
      channel.requestFlush();
    }
  }

  private void write(long bytes) {
    ConsumerHandle active = handle;
    if (active == null) {
      process.later(1_000, () -> write(bytes)); // before the consume-ok
    } else if (!ended) {
      inFlightBytes -= bytes;
      active.grant(0, bytes);
    }
  }

  private void releaseLater(long[] positions) {
    SimTime time = sim.time();
    int delay =
        time.oneIn(15) && !drains ? time.between(100_000, 900_000) : time.between(10, 15_000);
    process.later(delay, () -> release(positions));
  }

  private void release(long[] positions) {
    ConsumerHandle active = handle;
    if (active == null) {
      return;
    }
    if (channel != null && channel.isStuck()) {
      process.later(300_000, () -> release(positions));
      return;
    }
    if (!drains && !sim.draining() && sim.time().oneIn(5)) {
      sim.oracle().clients().requeueRequested(this, queue.id(), positions);
      Completion confirmed =
          outcome -> sim.oracle().clients().requeueConfirmed(this, queue.id(), positions);
      if (positions[0] % 3 == 0) {
        process.client().requeue(queue, active.id(), positions, confirmed);
      } else {
        process.client().giveBack(queue, active.id(), positions, false, feedback(), confirmed);
      }
    } else {
      sim.oracle().clients().ackRequested(this, process, queue.id(), positions);
      Completion confirmed =
          outcome -> sim.oracle().clients().ackConfirmed(this, queue.id(), positions, outcome);
      if (transacts && !sim.isResting()) {
        new SimTransaction(sim, this, positions).commit(active.id(), confirmed);
      } else if (sim.deadLetters() && sim.time().oneIn(10)) {
        process.client().reject(queue, active.id(), positions, confirmed);
      } else {
        process.client().ack(queue, active.id(), positions, positions[0] % 2 == 0, confirmed);
      }
    }
    grant(positions.length);
    if (channel != null) {
      channel.onReleased(positions.length);
    }
  }

  private Feedback feedback() {
    Feedback.Builder feedback = Feedback.newBuilder().setFailed(received % 2 == 0);
    feedback
        .addAnnotationsBuilder()
        .setName("x-" + received % 3)
        .setValue(ByteString.copyFromUtf8(String.valueOf(received)));
    return feedback.build();
  }

  void grant(int credits) {
    ConsumerHandle active = handle;
    if (draining) {
      owed += credits;
    } else if (active != null && !cancelled) {
      granted += credits;
      active.grant(credits, 0);
    }
  }

  /** Gives back its credit. */
  void drain() {
    ConsumerHandle active = handle;
    if (active != null && !draining && !cancelling && channel == null) {
      sim.log("q" + queue.id(), "%s drains its credit", this);
      draining = true;
      active
          .drain()
          .whenComplete(
              (done, failure) -> {
                draining = false;
                if (failure == null) {
                  granted = received;
                  grant(owed);
                  owed = 0;
                } else {
                  cancel(); // the leader may have taken the credit or not
                }
              });
    }
  }

  void cancel() {
    ConsumerHandle active = handle;
    if (active != null && !ended) {
      sim.log("q" + queue.id(), "%s cancels", this);
      cancelling = true;
      active
          .cancel()
          .whenComplete(
              (done, failure) -> {
                cancelled = true;
                leaveChannel();
              });
    }
  }

  @Override
  public void onQueueDeleted() {
    ended = true;
    leaveChannel();
    sim.log("q" + queue.id(), "%s is notified that its queue is deleted", this);
    sim.check(
        sim.isDeleted(queue.id()) || sim.wasExclusive(queue.id()),
        "q" + queue.id(),
        "%s was notified that its queue is deleted, but the queue exists and was never exclusive",
        this);
    if (hasOnlyTimedOutRivals && !sim.isDeleted(queue.id())) {
      sim.note(Situation.TIMED_OUT_TAKEOVER_ENDS_CONSUMER);
    }
    sim.oracle().clients().consumerEnded(this);
  }

  /** Its name at the leader. */
  String key() {
    ConsumerHandle active = handle;
    return process + "/" + (active == null ? "?" : active.id());
  }

  SimProcess process() {
    return process;
  }

  long queueId() {
    return queue.id();
  }

  boolean isActive() {
    return handle != null && !cancelled && !ended && process.running();
  }

  /** Whether it is active and has not requested its end. */
  boolean isServing() {
    return isActive() && !cancelling;
  }

  /** Whether the leader may know it as a consumer. */
  boolean mayConsume() {
    return !refused && !cancelled && !ended && process.running();
  }

  boolean mayBeTakenOver() {
    return mayBeTakenOver;
  }

  boolean isExclusive() {
    return exclusive;
  }

  boolean hasReply() {
    return handle != null || refused;
  }

  boolean wasAccepted() {
    return handle != null;
  }

  /** The leader can have accepted a request that timed out. */
  boolean hasTimedOut() {
    return timedOut;
  }

  boolean ended() {
    return ended;
  }

  boolean cancelled() {
    return cancelled;
  }

  /** Whether it could be sent a message. */
  boolean isFree() {
    return isActive() && credit() > 0 && (channel == null || channel.isFree());
  }

  long credit() {
    return granted - received;
  }

  @Override
  public String toString() {
    ConsumerHandle active = handle;
    return "consumer %s.%s%s"
        .formatted(process, active == null ? "?" : active.id(), auto ? "a" : "");
  }
}
