package io.quorate.bridge.migration;

import io.quorate.bridge.Context;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads what RabbitMQ's management API says of the queues whose figures this node needs. In a large
 * broker it asks for each of them, as long as that costs RabbitMQ less than a list of all. For one
 * thread.
 */
final class UseWatch implements AutoCloseable {

  /** A list of so few queues is cheap enough for each second. */
  private static final int FEW_QUEUES = 250;

  /** A question for one queue costs RabbitMQ as much as so many queues in a list. */
  private static final int COST_OF_QUESTION = 10;

  private static final long PAUSE_MS_PER_QUEUE = 4;

  /** {@link Polls#LAG_MS} allows for this pause. */
  private static final long MAX_PAUSE_MS = 5_000;

  /**
   * What a node needs to know.
   *
   * @param total the queues of the migration
   */
  record Interest(Set<QueueName> queues, int total) {
    static final Interest NONE = new Interest(Set.of(), 0);

    boolean needsList() {
      return total <= FEW_QUEUES || (long) queues.size() * COST_OF_QUESTION >= total;
    }

    long pauseMs() {
      long cost = needsList() ? total : (long) queues.size() * COST_OF_QUESTION;
      return Math.min(MAX_PAUSE_MS, cost * PAUSE_MS_PER_QUEUE);
    }
  }

  private final RabbitSide rabbit;
  private @Nullable Map<QueueName, RabbitSide.Use> listed;
  private long dueMs;

  UseWatch(Context context, Migration migration) {

    this.rabbit = new RabbitSide(context, migration.rabbit());
  }

  /** Returns the latest figures; null if RabbitMQ does not reply. */
  @Nullable Map<QueueName, RabbitSide.Use> update(Interest interest) {
    if (Crossings.nowMs() >= dueMs) {
      try {
        listed = interest.needsList() ? rabbit.uses() : rabbit.uses(interest.queues());
      } catch (IOException | RefusedException reportedByTheMigrator) {
        listed = null;
      }
      dueMs = Crossings.nowMs() + interest.pauseMs();
    }
    return listed;
  }

  @Override
  public void close() {
    rabbit.close();
  }
}
