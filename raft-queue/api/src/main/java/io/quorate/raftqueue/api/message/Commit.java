package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.Feedback;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * What a client commits: all of it takes effect, or nothing.
 *
 * @param home a replicated queue whose shard decides, so that its acks and its messages take effect
 *     at the same moment. It must be a queue that cannot move, and offsets take precedence. Null
 *     leaves the choice to the broker
 */
public record Commit(
    List<Publish> messages,
    List<Release> releases,
    List<Offset> offsets,
    List<Withdrawal> withdrawals,
    @Nullable QueueRef home) {
  public Commit(
      List<Publish> messages,
      List<Release> releases,
      List<Offset> offsets,
      List<Withdrawal> withdrawals) {
    this(messages, releases, offsets, withdrawals, null);
  }

  public Commit(List<Publish> messages, List<Release> releases, List<Offset> offsets) {
    this(messages, releases, offsets, List.of());
  }

  public Commit(List<Publish> messages, List<Release> releases) {
    this(messages, releases, List.of());
  }

  public Commit withHome(QueueRef queue) {
    return new Commit(messages, releases, offsets, withdrawals, queue);
  }

  /**
   * As {@link Streams#storeOffset}, on a condition. A commit has one for each stream and name.
   *
   * @param expected what is stored now; empty if nothing is
   */
  public record Offset(QueueRef stream, String name, long offset, OptionalLong expected) {}

  /**
   * Removes messages that no consumer has. The commit is refused unless each of them is ready or
   * delayed.
   *
   * @param deletion null if the commit publishes them again
   */
  public record Withdrawal(QueueRef queue, List<Long> positions, @Nullable Deletion deletion) {}

  /**
   * An operator deletes messages. Those of one user and time form one entry of the trash.
   *
   * @param user empty for the operator, and null if it is unknown
   * @param timeMs when the request began; 0 for the entry of the present hour
   * @param isForever whether the messages do not go to the trash
   */
  public record Deletion(@Nullable String user, long timeMs, boolean isForever) {}

  /**
   * A message for queues, as {@code Broker.publish} takes it.
   *
   * @param needsRoom whether the commit is refused if a queue would drop other messages for this
   *     one. Of such queues, those with a length limit must be in one shard
   * @param isMoved whether the commit takes it from another queue of the virtual host, so that it
   *     needs no quota
   * @param needsQueues whether the commit is refused if one of the queues is deleted. A message
   *     that needs room needs its queues too
   * @param isRestored whether it comes from the trash or a backup, and may exceed its tenant's
   *     length
   */
  public record Publish(
      Message message,
      PublishOptions options,
      List<QueueRef> queues,
      boolean needsRoom,
      boolean isMoved,
      boolean needsQueues,
      boolean isRestored) {

    public static Publish restored(Message message, PublishOptions options, QueueRef queue) {
      return new Publish(message, options, List.of(queue), true, false, true, true);
    }

    public Publish(
        Message message,
        PublishOptions options,
        List<QueueRef> queues,
        boolean needsRoom,
        boolean isMoved) {
      this(message, options, queues, needsRoom, isMoved, needsRoom, false);
    }

    public Publish(Message message, PublishOptions options, List<QueueRef> queues) {
      this(message, options, queues, false, false);
    }

    public Publish withMessage(Message other) {
      return new Publish(other, options, queues, needsRoom, isMoved, needsQueues, isRestored);
    }

    public Publish withQueues(List<QueueRef> others) {
      return new Publish(message, options, others, needsRoom, isMoved, needsQueues, isRestored);
    }

    public Publish needingQueues() {
      return new Publish(message, options, queues, needsRoom, isMoved, true, isRestored);
    }
  }

  /**
   * Ends deliveries of one queue to one consumer.
   *
   * @param consumer as in {@code Broker.ack}
   * @param feedback as in {@code Broker.giveBack}; null without any
   */
  public record Release(
      QueueRef queue,
      long consumer,
      List<Long> positions,
      Messages.Release kind,
      @Nullable Feedback feedback) {

    public Release(QueueRef queue, long consumer, List<Long> positions, Messages.Release kind) {
      this(queue, consumer, positions, kind, null);
    }
  }
}
