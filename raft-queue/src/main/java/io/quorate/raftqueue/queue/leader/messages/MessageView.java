package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.consumers.Unacked;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What features can read of the {@link MessageStates} of their queue. Bytes are those of bodies.
 */
public interface MessageView {

  /** See {@link #next}. */
  long SEARCHING = -2;

  boolean isReady(long position);

  /** Whether a message was published with a delay, and has not become ready. */
  boolean awaitsFirstDelay(QueueMessages messages, long position);

  /** Whether a message was requeued, and its retry delay has not passed. */
  boolean awaitsRetry(QueueMessages messages, long position);

  long readyCount();

  long readyBytes();

  long delayedCount();

  long delayedBytes();

  /** A delay that ends by this time counts as passed. It can be after a clock that was set back. */
  long releasedUpToMs();

  long letterCount();

  long letterBytes();

  /** Messages that a consumer has, or a transaction of another shard. */
  int unackedCount();

  /** Passes the messages that a consumer has, with their positions. */
  void forEachUnacked(BiConsumer<Long, Unacked> action);

  /** Whether a requeue or a transaction has taken a message from its consumer, and not ended. */
  boolean mayReturn(long position);

  /**
   * The message that is delivered next, as far as tenants and groups decide that. Returns -1 if
   * there is none, and {@link #SEARCHING} if the search has to continue in a later burst.
   */
  long next(QueueMessages messages);

  /** As {@link Tenants#nanosToNextToken}. */
  long nanosToNextToken();

  /** How many messages of a tenant a consumer has, or a transaction of another shard. */
  int unackedOfTenant(long tenant);

  /** As {@link MessageGroups#consumer}. */
  @Nullable Consumer consumerOfGroup(long position);

  /** As {@link MessageGroups#awaitsHandover}. */
  boolean anyGroupAwaitsHandover();

  /** Empties a list of positions, and returns those of ready messages, each once. */
  default List<Long> takeReady(List<Long> positions) {
    List<Long> taken = positions.stream().distinct().filter(this::isReady).toList();
    positions.clear();
    return taken;
  }
}
