package io.quorate.raftqueue.shard;

import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.Moves;
import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.Removal;
import io.quorate.raftqueue.queue.SessionState;
import java.util.List;
import java.util.function.Consumer;

/**
 * Keeps an exception of the leader's reactions out of the entry that is being applied. It then
 * costs the leadership, which can begin again, and not the replica. Event loop only.
 */
final class GuardedListener implements ApplyListener, QueueListener {

  private final Consumer<RuntimeException> onException;

  /** Nobody after an exception: a leader that has missed a refusal would confirm that operation. */
  private ApplyListener leader;

  GuardedListener(ApplyListener leader, Consumer<RuntimeException> onException) {
    this.leader = leader;
    this.onException = onException;
  }

  private void guard(Runnable reaction) {
    try {
      reaction.run();
    } catch (RuntimeException e) {
      leader = ApplyListener.NONE;
      onException.accept(e);
    }
  }

  @Override
  public QueueListener of(QueueState queue) {
    return this;
  }

  @Override
  public void onSessionAdvanced(int node, SessionState session, long before) {
    guard(() -> leader.onSessionAdvanced(node, session, before));
  }

  @Override
  public void onEnqueued(QueueState queue, long position) {
    guard(() -> leader.of(queue).onEnqueued(queue, position));
  }

  @Override
  public void onAcked(QueueState queue, long position) {
    guard(() -> leader.of(queue).onAcked(queue, position));
  }

  @Override
  public void onNotEnqueued(QueueState queue, Message message, Placement placement) {
    guard(() -> leader.of(queue).onNotEnqueued(queue, message, placement));
  }

  @Override
  public void onCancelling(QueueState queue, long position) {
    guard(() -> leader.of(queue).onCancelling(queue, position));
  }

  @Override
  public void onKeysForgotten(QueueState queue) {
    guard(() -> leader.of(queue).onKeysForgotten(queue));
  }

  @Override
  public void onDropped(QueueState queue, long position, Removal reason) {
    guard(() -> leader.of(queue).onDropped(queue, position, reason));
  }

  @Override
  public void onLetterAdded(QueueState queue, long position) {
    guard(() -> leader.of(queue).onLetterAdded(queue, position));
  }

  @Override
  public void onLetterLeaving(QueueState queue, long position) {
    guard(() -> leader.of(queue).onLetterLeaving(queue, position));
  }

  @Override
  public void onLetterParked(QueueState queue, long position, boolean parked) {
    guard(() -> leader.of(queue).onLetterParked(queue, position, parked));
  }

  @Override
  public void onRequeued(QueueState queue, long position, long readyAtMs) {
    guard(() -> leader.of(queue).onRequeued(queue, position, readyAtMs));
  }

  @Override
  public void onDelayShortened(QueueState queue, long position, long formerMs) {
    guard(() -> leader.of(queue).onDelayShortened(queue, position, formerMs));
  }

  @Override
  public void onWithdrawalUndone(QueueState queue, long position) {
    guard(() -> leader.of(queue).onWithdrawalUndone(queue, position));
  }

  @Override
  public void onPurged(QueueState queue, long messages) {
    guard(() -> leader.of(queue).onPurged(queue, messages));
  }

  @Override
  public void onRefused(List<Operation> operations) {
    guard(() -> leader.onRefused(operations));
  }

  @Override
  public void onHeld(Hold hold) {
    guard(() -> leader.onHeld(hold));
  }

  @Override
  public void onDeliverableChanged(QueueState queue) {
    guard(() -> leader.of(queue).onDeliverableChanged(queue));
  }

  @Override
  public void onAppended(QueueState queue, int records, long bytes) {
    guard(() -> leader.of(queue).onAppended(queue, records, bytes));
  }

  @Override
  public void onCutApplied(QueueState queue) {
    guard(() -> leader.of(queue).onCutApplied(queue));
  }

  @Override
  public void onCloseDecided(QueueState queue) {
    guard(() -> leader.onCloseDecided(queue));
  }

  @Override
  public void onQueueDeleted(QueueState queue) {
    guard(() -> leader.onQueueDeleted(queue));
  }

  @Override
  public void onMove(long queueId, Moves.Event event) {
    guard(() -> leader.onMove(queueId, event));
  }
}
