package io.quorate.raftqueue.queue.leader.consumers;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs that the {@link UnackedLimit} of a shard stops consumers. */
public final class StoppedConsumersLog {

  private static final Logger LOG = LoggerFactory.getLogger(StoppedConsumersLog.class);

  /** Consumers that ack slowly meet the limit again and again, and in many queues at once. */
  private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LeaderContext context;
  private long nextNanos;

  public StoppedConsumersLog(LeaderContext context) {
    this.context = context;
    this.nextNanos = context.nanoTime();
  }

  public void onStopped(long queueId) {
    long now = context.nanoTime();
    QueueDefinition queue = now - nextNanos < 0 ? null : context.definitions().find(queueId);
    if (queue != null) {
      nextNanos = now + INTERVAL_NANOS;
      LOG.warn(
          "queue '{}' in virtual host '{}' stops consumers with many unacknowledged messages, since its shard has memory for only {} of them: acknowledge messages, or give the nodes a larger heap",
          queue.name(),
          queue.vhost(),
          context.bounds().unacked());
    }
  }
}
