package io.quorate.raftqueue.queue.leader.delivery;

import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A limit of one queue around another dispatch. At the limit the queue has no next message, so a
 * get finds it empty, and times to live and length limits go on.
 */
abstract class LimitedDispatch implements Dispatch {
  final QueueContext queue;
  Dispatch limited;

  private boolean isWaiting;
  private long wakeNanos;
  private Timer timer = Timer.NONE;

  LimitedDispatch(QueueContext queue, Dispatch limited) {
    this.queue = queue;
    this.limited = limited;
  }

  final void wakeIn(long now, long waitNanos) {
    long at = now + waitNanos;
    if (!isWaiting || at - wakeNanos < 0) { // sooner, after a policy has raised a rate
      isWaiting = true;
      wakeNanos = at;
      timer.cancel();
      timer =
          queue.schedule(
              () -> {
                isWaiting = false;
                queue.touch();
              },
              Math.min(Timer.MAX_DELAY_MS, TimeUnit.NANOSECONDS.toMillis(waitNanos - 1) + 1));
    }
  }

  @Override
  public boolean anyCanReceive(QueueContext queue) {
    return limited.anyCanReceive(queue);
  }

  @Override
  public @Nullable Consumer choose(QueueContext queue, QueueMessages messages, long position) {
    return limited.choose(queue, messages, position);
  }

  @Override
  public boolean awaitsAcks(QueueContext queue) {
    return limited.awaitsAcks(queue);
  }

  @Override
  public boolean awaitsHandover(QueueContext queue) {
    return limited.awaitsHandover(queue);
  }

  @Override
  public void onAcked(QueueContext queue) {
    limited.onAcked(queue);
  }

  @Override
  public boolean allowsExclusive() {
    return limited.allowsExclusive();
  }
}
