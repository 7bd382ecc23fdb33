package io.quorate.raftqueue.api.memory;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.AppendedEntries;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One connection's part in the budgets of the shards. The connection publishes a message first, and
 * then learns whether it has to wait before the next one. For the connection's thread.
 */
public interface PublisherBudget {

  /** Never demands a pause. */
  PublisherBudget UNLIMITED =
      new PublisherBudget() {
        @Override
        public @Nullable Pause charge(Message message, List<QueueRef> queues) {
          return null;
        }

        @Override
        public void endTurn() {}
      };

  /**
   * A pause of the connection.
   *
   * @param turn completes on a thread of the broker when the connection may go on. The shard then
   *     keeps room for it, until that is used or until {@link #endTurn}
   * @param isShardFull whether the shard has used up its part of {@code publish.in-flight-bytes},
   *     or needs a node that is low on disk; else it only has enough work for the moment
   */
  record Pause(CompletableFuture<Void> turn, boolean isShardFull) {}

  /**
   * Counts a message that was just published or committed.
   *
   * @return null unless a new pause begins; it replaces an earlier one
   */
  @Nullable Pause charge(Message message, List<QueueRef> queues);

  /** As the other {@code charge}, for entries that were just appended to a stream. */
  default @Nullable Pause charge(AppendedEntries entries, QueueDefinition stream) {
    return null;
  }

  /** The connection has nothing more to publish now: others get its room, or its place in line. */
  void endTurn();
}
