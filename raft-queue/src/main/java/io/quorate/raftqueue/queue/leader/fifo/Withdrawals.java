package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.List;

/**
 * Messages that an operator deletes or moves: a transaction acks them although no consumer has
 * them. It is refused unless all of them are ready, delayed or dead letters that no target is being
 * asked for, and then leaves no trace.
 *
 * <p>Invariant: nothing is delivered while such a transaction is in the log. If it is lost with
 * this leader, later messages must not have overtaken those that it was to remove.
 */
final class Withdrawals {
  /** How long deliveries wait for the second attempt of an operator. */
  static final long RETRY_MS = 500;

  private final FifoLeader queue;

  private boolean awaitsRetry;
  private long retries;

  Withdrawals(FifoLeader queue) {
    this.queue = queue;
  }

  boolean awaitsRetry() {
    return awaitsRetry;
  }

  /** Whether these messages can be withdrawn now, each once. */
  boolean hasAll(List<Long> positions) {
    QueueState state = queue.state();
    if (state == null
        || !queue.leaders.isDelivering() // a new leader does not know yet what consumers have
        || !queue.admits(Act.WITHDRAW)) {
      return false;
    }
    long waiting = positions.stream().distinct().filter(at -> waits(state, at)).count();
    boolean hasAll =
        waiting == positions.size()
            && positions.stream().allMatch(at -> queue.deadLetters.nanosInFlight(at) < 0);
    if (waiting > 0 && !hasAll) {
      awaitRetry();
    }
    return hasAll;
  }

  private boolean waits(QueueState state, long position) {
    return queue.states.canWithdraw(position)
        && (state.messages().isDeadLetter(position)
            ? queue.deadLetters.isMovable(state, position)
            : !queue.rules.delays.mayBeCancelled(state.messages(), position));
  }

  /** Else busy consumers would always take one of the messages that the operator has just read. */
  private void awaitRetry() {
    awaitsRetry = true;
    long retry = ++retries;
    queue.leaders.schedule(
        queue,
        () -> {
          awaitsRetry &= retry != retries;
          queue.touch();
        },
        RETRY_MS);
  }

  /** After {@link #hasAll}. */
  void propose(QueueMessages messages, List<Long> positions) {
    awaitsRetry = false;
    positions.forEach(position -> queue.states.withdraw(messages, position));
  }

  /** A transaction has no effect: a message that it was to withdraw is as it was. */
  void undo(QueueState state, long position) {
    if (queue.states.endWithdrawal(position)) {
      queue.onWithdrawalUndone(state, position);
    }
  }

  /** A message is gone, or held for another shard. Returns whether it was withdrawn. */
  boolean onApplied(long position) {
    if (!queue.states.endWithdrawal(position)) {
      return false;
    }
    queue.touch();
    return true;
  }
}
