package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRole;
import io.quorate.raftqueue.api.QueueSettings;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Ends consumers that keep a message for too long: {@code x-consumer-timeout} of the consumer, or
 * else of the queue, or else the node's default.
 */
final class ConsumerTimeout {

  /** How often messages are checked in the time that a consumer may keep them. */
  private static final int TIMEOUT_CHECKS = 10;

  private static final long MIN_TIMEOUT_CHECK_MS = 10;

  private final QueueContext queue;
  private final BiConsumer<Set<Consumer>, List<Long>> end;

  /** At most the shortest timeout that a consumer has of its own. */
  private long shortestOwnMs = QueueSettings.UNLIMITED;

  /** The timeout for which the latest check is scheduled; unlimited while none is. */
  private long scheduledForMs = QueueSettings.UNLIMITED;

  /** The number of the latest check. Earlier ones were scheduled for a longer timeout. */
  private long latestCheck;

  private Timer timer = Timer.NONE;

  /**
   * @param end receives the overdue consumers, and the positions of overdue gets
   */
  ConsumerTimeout(QueueContext queue, BiConsumer<Set<Consumer>, List<Long>> end) {
    this.end = end;
    this.queue = queue;
  }

  void watch(Consumer consumer) {
    if (consumer.timeoutMs() > 0) {
      shortestOwnMs = Math.min(shortestOwnMs, consumer.timeoutMs());
    }
  }

  private long findTimeoutMs(QueueSettings settings, long ownMs) {
    long timeout = settings.timeoutOfConsumer(ownMs);
    long usual = queue.defaultConsumerTimeoutMs();
    if (usual == 0 || ownMs > 0 || timeout != QueueSettings.UNLIMITED) {
      return timeout;
    }
    QueueDefinition definition = queue.definition();
    return definition != null && definition.has(QueueRole.Rule.HAS_DEFAULT_TIMEOUT)
        ? usual
        : timeout;
  }

  void schedule() {
    long timeout = Math.min(shortestOwnMs, findTimeoutMs(queue.settings(), 0));
    if (timeout < scheduledForMs && queue.messages().unackedCount() > 0) {
      scheduledForMs = timeout;
      long check = ++latestCheck;
      timer.cancel();
      timer =
          queue.schedule(
              () -> checkTimeouts(check, null),
              Math.max(
                  MIN_TIMEOUT_CHECK_MS,
                  Math.min(QueueRules.MAX_DELAY_MS, timeout / TIMEOUT_CHECKS)));
    }
  }

  /** Also forgets the timeouts of consumers that are gone. */
  private void checkTimeouts(long check, @Nullable CatalogProof current) {
    if (check != latestCheck) {
      return;
    }
    long now = queue.nanoTime();
    QueueSettings settings = current == null ? queue.settings() : queue.settings(current);
    shortestOwnMs = QueueSettings.UNLIMITED;
    queue.consumers().allActive().forEach(this::watch);
    Set<Consumer> overdue = new LinkedHashSet<>();
    List<Long> gotten = new ArrayList<>(); // the gets of a node are one consumer
    queue
        .messages()
        .forEachUnacked(
            (position, message) -> {
              watch(message.consumer());
              long own = message.consumer().timeoutMs();
              long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(findTimeoutMs(settings, own));
              if (message.autoAcked() == null && now - message.sinceNanos() > timeoutNanos) {
                if (message.consumer().isForGets()) {
                  gotten.add(position);
                } else {
                  overdue.add(message.consumer());
                }
              }
            });
    if (!overdue.isEmpty() || !gotten.isEmpty()) {
      if (current == null) { // a requeue counts against the delivery limit
        queue.withCurrentCatalog(proof -> checkTimeouts(check, proof));
        return;
      }
      end.accept(overdue, gotten);
    }
    scheduledForMs = QueueSettings.UNLIMITED;
    schedule();
  }
}
