package io.quorate.raftqueue.queue.leader.context;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.NameRange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.memory.VhostBytes;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a leader asks of its node's copy of the catalog. Thread-safe. */
public interface QueueDefinitions {

  /**
   * The feature level of the cluster, with which a leader stamps its entries. It is at least 3
   * while a leader works; see {@link io.quorate.raftqueue.api.cluster.Release}.
   */
  int level();

  /** The definition of a queue, with its arguments; null if there is none. */
  @Nullable QueueDefinition find(long queueId);

  /** The settings of a queue that are in force; those without limits for an unknown queue. */
  QueueSettings settings(long queueId);

  /** Another object whenever the settings of an existing queue may have changed. Fast. */
  Object settingsVersion();

  /** See {@link io.quorate.raftqueue.api.catalog.Catalog#deduplicationId}. */
  default long deduplicationId(String vhost, String exchange) {
    return -1;
  }

  /**
   * Whether this copy has every change that was answered to any client. That holds for what is read
   * after the call. Fast. It can turn false at any time, and is false on an idle node.
   */
  boolean isCurrent();

  /** As {@link #isCurrent}, but it does not cause the lease to be renewed. */
  default boolean holdsLease() {
    return isCurrent();
  }

  /**
   * Runs a task on any thread when this copy is current; never while the catalog has no majority.
   */
  void whenCurrent(Runnable task);

  /** The quotas of virtual hosts, and their bytes in other shards. Always the same object. */
  VhostBytes vhostBytes();

  /** Whether any policy has a key that takes effect in a queue which no client uses. */
  boolean canPoliciesActOnIdleQueues();

  /** The first queues of a shard whose ids are higher than one, in order of id. */
  List<QueueDefinition> queuesOf(int shard, long afterId, int max);

  /** The queues whose settings may differ between two versions; null if that can be any. */
  default @Nullable List<NameRange> reachOfChange(Object earlierVersion, Object version) {
    return null;
  }

  /**
   * The first queues of a shard in a range, in order of name.
   *
   * @param afterName null from the beginning
   */
  List<QueueDefinition> queuesNamed(
      int shard, NameRange range, @Nullable String afterName, int max);

  /** The highest id seen. A higher one is not known here yet. */
  long lastQueueId();

  /**
   * False for a queue that is not known here yet. The highest id is read first, because another
   * thread can add the queue between the two reads.
   */
  default boolean isDeleted(long queueId) {
    return queueId <= lastQueueId() && !exists(queueId);
  }

  /**
   * Deletes the definition of a queue, later.
   *
   * @param user whom the event of the deletion names; null for the broker itself
   */
  void delete(long queueId, @Nullable String user);

  /** The label under which the messages of a deleted queue go to the trash; null if they do not. */
  default @Nullable TrashLabel tombstone(long queueId) {
    return null;
  }

  /** The label under which single messages of a queue go to the trash; null if they do not. */
  default @Nullable TrashLabel labelOfMessages(long queueId) {
    return null;
  }

  /**
   * Reports that a purge or a deletion takes messages from a queue.
   *
   * @param former its definition, if that was just deleted
   * @param disposal null if the shard knows no cause
   */
  default void auditRemoval(
      long queueId, @Nullable QueueDefinition former, @Nullable Disposal disposal, long messages) {}

  /** The nodes that are drained, leave or are to be replaced. */
  default Set<Integer> nodesAboutToStop() {
    return Set.of();
  }

  /** Null where queues do not move. */
  default @Nullable MoveContext moves() {
    return null;
  }

  /** Whether a result of {@link #find} still holds. Fast. */
  default boolean has(QueueDefinition queue) {
    return queue.equals(find(queue.ref().id()));
  }

  default boolean exists(long queueId) {
    return find(queueId) != null;
  }

  default boolean isStream(long queueId) {
    QueueDefinition definition = find(queueId);
    return definition != null && definition.isStream();
  }

  default boolean isAutoDelete(long queueId) {
    QueueDefinition definition = find(queueId);
    return definition != null && definition.autoDelete();
  }
}
