package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.DeliveredMessages.Cause;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.SetPaused;
import io.quorate.log.v1.Transaction;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Pauses queues, and deletes and moves their messages, through all faults; with the checks. */
final class SimOperator {
  /** The other checks expect no order and no group of a dead letter. */
  static final String COPY = "dead/moved/";

  private final Simulation sim;
  private final SimTime time;
  private final Set<Long> everPaused = new TreeSet<>();

  /** For each paused queue, the entry that has paused it. */
  private final Map<Long, Long> pausedSince = new HashMap<>();

  /** The tags of the messages that were withdrawn; of a moved one with the queue of its copy. */
  private final Map<String, Long> withdrawn = new HashMap<>();

  private final Set<String> copied = new HashSet<>();
  private boolean isOver;

  SimOperator(Simulation sim) {
    this.sim = sim;
    this.time = sim.time();
  }

  void start() {
    if (isOver) {
      return;
    }
    SimProcess process = sim.anyProcess();
    if (process.responsive() && !process.defined().isEmpty()) {
      long queue = anyQueue(process);
      if (time.oneIn(4)) {
        everPaused.add(queue);
        setPaused(process, queue, true);
        process.later(time.between(1_000, 400_000), () -> setPaused(process, queue, false));
      } else {
        PeekOptions some =
            time.oneIn(2)
                ? new PeekOptions(PeekOptions.FRONT, false, 12, 0)
                : new PeekOptions(PeekOptions.END, true, 4, 0);
        process
            .client()
            .requests()
            .peek(new QueueRef(queue, SimRaft.SHARD), some, 1 << 20)
            .thenAccept(page -> sim.runCallback(() -> withdraw(process, queue, page)));
      }
    }
    time.after(time.between(5_000, 120_000), this::start);
  }

  /** The node that has paused a queue may have ended before it has resumed it. */
  void stop() {
    isOver = true;
    for (SimProcess process : sim.processes()) {
      everPaused.forEach(queue -> process.later(1_000_000, () -> setPaused(process, queue, false)));
    }
  }

  private long anyQueue(SimProcess process) {
    List<Long> known = List.copyOf(process.defined());
    return known.get(time.between(0, known.size()));
  }

  private void setPaused(SimProcess process, long queue, boolean isPaused) {
    SetPaused.Builder change = SetPaused.newBuilder().setQueueId(queue).setPaused(isPaused);
    process.client().send(Operation.newBuilder().setSetPaused(change).build(), outcome -> {});
  }

  private void withdraw(SimProcess process, long queue, PeekResult page) {
    boolean isCareless = time.oneIn(10);
    List<Long> positions =
        page.messages().stream()
            .filter(
                one ->
                    isCareless
                        || one.getIsLetterMovable()
                        || one.getState() == PeekedMessage.State.READY
                        || one.getState() == PeekedMessage.State.DELAYED)
            .filter(one -> time.oneIn(2))
            .map(one -> one.getDelivery().getPosition())
            .toList();
    if (positions.isEmpty() || isOver) {
      return;
    }
    long target = time.oneIn(3) ? 0 : anyQueue(process);
    boolean forwards = time.oneIn(2);
    Transaction.Builder transaction = Transaction.newBuilder();
    transaction
        .addOperationsBuilder()
        .setAck(
            DeliveredMessages.newBuilder()
                .setQueueId(queue)
                .addAllPositions(positions)
                .setCause(target == 0 ? Cause.DELETED : Cause.MOVED));
    List<String> tags = positions.stream().map(at -> TrackedMessages.tag(queue, at)).toList();
    for (String tag : target == 0 ? List.<String>of() : tags) {
      Enqueue.Builder enqueue =
          Enqueue.newBuilder()
              .addQueueIds(target)
              .setMessage(SimMessages.named(COPY + tag).setRoutingKey("0"));
      Operation copy = Operation.newBuilder().setEnqueue(enqueue).build();
      if (forwards) {
        transaction.addOutgoing(Outbox.outgoing(SimRaft.SHARD, SimRaft.SHARD, copy));
      } else {
        transaction.addOperations(copy);
      }
    }
    tags.forEach(tag -> sim.log(tag, "%s withdraws it, for queue %d", process, target));
    process.client().commit(transaction.build(), 1, outcome -> onOutcome(queue, tags, outcome));
  }

  private void onOutcome(long queue, List<String> tags, Outcome outcome) {
    for (String tag : tags) {
      sim.check(
          outcome != Outcome.ACCEPTED || withdrawn.containsKey(tag) || sim.isDeleted(queue),
          tag,
          "its withdrawal is confirmed, and has not removed it");
    }
  }

  // ---- checks

  /** Whether a committed operation is the transaction of an operator. */
  static boolean isWithdrawal(Operation operation) {
    return operation.getTransaction().getOperationsList().stream()
        .anyMatch(part -> part.getAck().getCause() != Cause.CONSUMER);
  }

  /** Returns how the message has left. */
  BalanceChecker.Exit onWithdrawn(TrackedMessage message, Transaction transaction) {
    long target =
        transaction.getOutgoingCount() > 0
            ? Outbox.operation(
                    new DeadLetter(
                        0,
                        0,
                        0,
                        Drop.Reason.REJECTED,
                        transaction.getOutgoing(0).getMessage(),
                        null,
                        false))
                .getEnqueue()
                .getQueueIds(0)
            : transaction.getOperationsCount() > 1
                ? transaction.getOperations(1).getEnqueue().getQueueIds(0)
                : 0;
    withdrawn.put(message.tag(), target);
    return target == 0 ? BalanceChecker.Exit.WITHDRAWN : BalanceChecker.Exit.MOVED;
  }

  void onEnqueued(String payload) {
    if (payload.startsWith(COPY)) {
      String tag = payload.substring(COPY.length());
      sim.check(copied.add(tag), tag, "moved twice");
      sim.check(withdrawn.getOrDefault(tag, 0L) != 0, tag, "copied, and not withdrawn");
    }
  }

  /** After each entry that may have paused or resumed a queue. */
  void onApplied(QueueState queue, long index) {
    if (queue.isPaused()) {
      pausedSince.putIfAbsent(queue.id(), index);
    } else {
      pausedSince.remove(queue.id());
    }
  }

  void checkMayDeliver(SimProcess leader, long queue, String tag) {
    sim.check(
        leader.member().done() < pausedSince.getOrDefault(queue, Long.MAX_VALUE),
        tag,
        "delivered while its queue is paused");
  }

  /** Whichever snapshots the leader has read, it knows the age as the whole log has it. */
  void checkOldest(long queue, QueueStats stats) {
    QueueState state = sim.oracle().state().queue(queue);
    long expected =
        state == null || state.messages().count() == 0
            ? 0
            : state.arrivals().timeMs(state.messages().firstFrom(0));
    sim.check(
        stats.ages().oldestAtMs() == expected,
        "q" + queue,
        "wrong time of the oldest message: expected %d, got %d",
        expected,
        stats.ages().oldestAtMs());
  }

  /** When the queues are drained. */
  void checkMoved() {
    withdrawn.forEach(
        (tag, target) -> {
          QueueState queue = sim.oracle().state().queue(target);
          sim.check(
              target == 0
                  || copied.contains(tag)
                  || sim.isDeleted(target)
                  || (queue != null && queue.closed()),
              tag,
              "withdrawn for a move, and lost");
        });
  }

  int moved() {
    return copied.size();
  }
}
