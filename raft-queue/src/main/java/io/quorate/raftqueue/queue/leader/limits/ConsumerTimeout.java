package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.link.v1.ConsumerTimedOut;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.stats.QueueWaits;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Ends consumers that keep a message for too long: {@code x-consumer-timeout} of the consumer, or
 * else of the queue, or else the node's default.
 */
public final class ConsumerTimeout {

  /** How often messages are checked in the time that a consumer may keep them. */
  private static final int TIMEOUT_CHECKS = 10;

  private static final long MIN_TIMEOUT_CHECK_MS = 10;

  private final QueueContext queue;
  private final BiConsumer<Set<Consumer>, List<Long>> end;

  /** At most the shortest timeout that a consumer has of its own. */
  private long shortestOwnMs = QueueSettings.UNLIMITED;

  /** The timeout for which the latest check is scheduled; unlimited while none is. */
  private long scheduledForMs = QueueSettings.UNLIMITED;

  /** Whether a check has found overdue consumers, and lacked the catalog's lease. */
  private boolean awaitsLease;

  private Timer timer = Timer.NONE;

  /** The latest series of timeouts, as it was at {@link #lastTimeoutNanos}. */
  private QueueWaits.Timeouts series = QueueWaits.Timeouts.NONE;

  private long lastTimeoutNanos;

  /**
   * @param end receives the overdue consumers, and the positions of overdue gets
   */
  public ConsumerTimeout(QueueContext queue, BiConsumer<Set<Consumer>, List<Long>> end) {
    this.end = end;
    this.queue = queue;
  }

  public void watch(Consumer consumer) {
    if (consumer.timeoutMs() > 0) {
      shortestOwnMs = Math.min(shortestOwnMs, consumer.timeoutMs());
    }
  }

  /** How long a consumer may keep a message; {@link QueueSettings#UNLIMITED} without a timeout. */
  public long timeoutMsOf(Consumer consumer) {
    return findTimeoutMs(queue.settings(), consumer.timeoutMs());
  }

  public QueueWaits.Timeouts latest() {
    return series.after(TimeUnit.NANOSECONDS.toMillis(queue.nanoTime() - lastTimeoutNanos));
  }

  private long findTimeoutMs(QueueSettings settings, long ownMs) {
    return settings.timeoutOfConsumer(ownMs, queue.defaultConsumerTimeoutMs(), queue::definition);
  }

  /** Plans the next check. */
  public void schedule(Turn turn) {
    if (awaitsLease && turn.requireLease()) {
      awaitsLease = false;
      checkAfter(0);
    }
    long timeout = Math.min(shortestOwnMs, findTimeoutMs(turn.settings(), 0));
    if (timeout < scheduledForMs && queue.messages().unackedCount() > 0) {
      scheduledForMs = timeout;
      checkAfter(
          Math.max(MIN_TIMEOUT_CHECK_MS, Math.min(Timer.MAX_DELAY_MS, timeout / TIMEOUT_CHECKS)));
    }
  }

  private void checkAfter(long delayMs) {
    timer.cancel();
    timer = queue.schedule(() -> check(queue.beginTurn()), delayMs);
  }

  /** Also forgets the timeouts of consumers that are gone. */
  private void check(Turn turn) {
    long now = queue.nanoTime();
    QueueSettings settings = turn.settings();
    shortestOwnMs = QueueSettings.UNLIMITED;
    queue.consumers().allActive().forEach(this::watch);
    Set<Consumer> overdue = new LinkedHashSet<>();
    List<Long> gotten = new ArrayList<>(); // the gets of a node are one consumer
    Map<Consumer, ConsumerTimedOut.Builder> notices = new LinkedHashMap<>();
    queue
        .messages()
        .forEachUnacked(
            (position, message) -> {
              watch(message.consumer());
              long own = message.consumer().timeoutMs();
              long timeoutMs = findTimeoutMs(settings, own);
              // A message stays with its consumer until its requeue is applied, but times out once.
              if (message.autoAcked() == null
                  && now - message.sinceNanos() > TimeUnit.MILLISECONDS.toNanos(timeoutMs)
                  && !queue.messages().mayReturn(position)) {
                ConsumerTimedOut.Builder notice =
                    notices.computeIfAbsent(message.consumer(), one -> notice(one, timeoutMs));
                if (message.consumer().isForGets()) {
                  notice.addPositions(position);
                  gotten.add(position);
                } else {
                  overdue.add(message.consumer());
                }
              }
            });
    if (!notices.isEmpty()) {
      if (!turn.requireLease()) { // a requeue counts against the delivery limit
        awaitsLease = true;
        return;
      }
      notices.forEach(this::announce);
      end.accept(overdue, gotten);
    }
    scheduledForMs = QueueSettings.UNLIMITED;
    schedule(turn);
  }

  private void announce(Consumer consumer, ConsumerTimedOut.Builder notice) {
    series = latest().plusOne(notice.getTimeoutMs());
    lastTimeoutNanos = queue.nanoTime();
    consumer.frontend().tell(notice);
  }

  private static ConsumerTimedOut.Builder notice(Consumer consumer, long timeoutMs) {
    return ConsumerTimedOut.newBuilder().setConsumer(consumer.id()).setTimeoutMs(timeoutMs);
  }
}
