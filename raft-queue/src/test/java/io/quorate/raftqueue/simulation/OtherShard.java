package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Producer;
import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.Transaction;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.Producers;
import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * A shard that gets a copy of all that the simulated one forwards, and never fails. When the
 * simulated shard goes back, this one has already received what the lost end of its log had sent.
 */
final class OtherShard implements ApplyListener, QueueListener {

  private static final long QUEUE = 1;

  private final Simulation sim;
  private final Set<String> received = new HashSet<>();
  private ShardState state = new ShardState();

  /** The last term before the shard went back; -1 when its log has continued. */
  private long recoveredAfterTerm = -1;

  private boolean isRestored;
  private int departedNodes;

  OtherShard(Simulation sim) {
    this.sim = sim;
    apply(state, create(QUEUE));
  }

  void receive(String name, Producer producer) {
    apply(
        state,
        Operation.newBuilder()
            .setEnqueue(
                Enqueue.newBuilder()
                    .addQueueIds(QUEUE)
                    .setMessage(SimMessages.named(name))
                    .setForwarder(producer)));
  }

  @Override
  public QueueListener of(QueueState queue) {
    return this;
  }

  @Override
  public void onEnqueued(QueueState queue, long position) {
    if (state.queue(queue.id()) == queue) {
      received.add(
          SimMessages.name(Objects.requireNonNull(queue.messages().get(position)).message()));
    }
  }

  void checkReceived(String name, String tag) {
    sim.check(received.contains(name), tag, "another shard has dropped %s as a repetition", name);
  }

  // ---- recoveries

  /** All nodes have stopped. They continue without some others, or from a backup. */
  void recover(long lastTerm, boolean fromBackup) {
    recoveredAfterTerm = lastTerm;
    isRestored |= fromBackup;
    departedNodes += fromBackup ? 0 : 1;
  }

  int departedNodes() {
    return departedNodes;
  }

  /** An entry is committed. If it is the first after a recovery, the lost ones had its place. */
  void beforeEntry(long term, ShardState source) {
    if (recoveredAfterTerm < 0 || term <= recoveredAfterTerm) {
      return;
    }
    ShardState lost = copy(source);
    List<Long> queues = new ArrayList<>(sim.queues());
    queues.add(Outbox.id(SimRaft.SHARD, SimRaft.SHARD));
    for (long queue : queues) {
      for (int i = sim.time().between(0, 6); i > 0; i--) {
        forwardFrom(lost, queue);
      }
    }
    if (isRestored && !sim.isMutated(Mutation.RESTORE_KEEPS_NUMBERS)) {
      restore(source);
    }
    recoveredAfterTerm = -1;
    isRestored = false;
  }

  private void forwardFrom(ShardState lost, long queue) {
    apply(lost, create(queue));
    apply(
        lost,
        Outbox.isOutbox(queue)
            ? Operation.newBuilder()
                .setTransaction(
                    Transaction.newBuilder()
                        .addOutgoing(
                            Outbox.outgoing(
                                SimRaft.SHARD, SimRaft.SHARD, Operation.getDefaultInstance())))
            : Operation.newBuilder()
                .setEnqueue(
                    Enqueue.newBuilder()
                        .addQueueIds(queue)
                        .setMessage(SimMessages.named("lost"))
                        .addPlacements(
                            Placement.newBuilder().setRefused(true).setDeadLetter(true))));
    QueueState source = Objects.requireNonNull(lost.queue(queue));
    if (!source.closed()) {
      receive(
          "lost",
          Producer.newBuilder().setName("#" + queue).setSequence(source.lastLetter()).build());
    }
  }

  /** As a restore changes the snapshot of a shard that is later than the snapshot of the source. */
  private void restore(ShardState source) {
    Map<Long, Long> lastLetters = new HashMap<>();
    source.queues().forEach(queue -> lastLetters.put(queue.id(), queue.lastLetter()));
    QueueRecord saved = Objects.requireNonNull(state.queue(QUEUE)).toRecord();
    state = new ShardState();
    state.restoreQueue(Producers.forgetLetters(saved, lastLetters));
  }

  private static ShardState copy(ShardState original) {
    try (ShardSnapshot snapshot = ShardSnapshot.capture(original, 0)) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      snapshot.write(bytes);
      return ShardSnapshot.read(
          new ByteArrayInputStream(bytes.toByteArray()), new NoPages(), restoring -> {});
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Operation.Builder create(long queue) {
    return Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(queue));
  }

  private void apply(ShardState to, Operation.Builder operation) {
    to.apply(Batch.newBuilder().addRuns(Run.newBuilder().addOperations(operation)).build(), this);
  }
}
