package io.quorate.raftqueue.api;

import io.quorate.message.v1.Feedback;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RoutedQueues;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.api.message.BodyDownload;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.records.MessageRecords;
import io.quorate.raftqueue.api.stats.LocalConsumers;
import io.quorate.raftqueue.api.stats.MessageCounts;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.stats.QueueTenants;
import io.quorate.raftqueue.api.stats.RemovalForecast;
import io.quorate.raftqueue.api.trash.Trash;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The replicated queues and the catalog, for the frontends of one node. Requests reach the leader
 * of a queue's shard wherever it is. Operations without a confirm are sent again after a failover
 * and applied once.
 *
 * <p>Thread-safe. Calls that one thread makes for one queue take effect in their order,
 * asynchronous ones included: a {@link #get} sees what the thread published before. Futures fail
 * with {@link RefusedException}. They complete on threads of the broker: dependents must not block.
 */
public interface Broker {

  // ---- the cluster

  /** Empty for a broker without a cluster. */
  default String clusterName() {
    return "";
  }

  /**
   * The type of new durable queues that name none; null if they need no argument for it.
   *
   * @param vhost null if it does not exist yet
   */
  default @Nullable String defaultQueueType(@Nullable VhostDefinition vhost) {
    return vhost == null ? null : vhost.defaultQueueType();
  }

  /** How long this node lets a consumer keep a message unless its queue says; 0 for no limit. */
  default long defaultConsumerTimeoutMs() {
    return 0;
  }

  /** Tells other nodes how much of a named thing the clients of this node use. Must not block. */
  default void reportUsage(ToLongFunction<String> counts) {}

  /** The sum of what the other nodes report, without those that do not reply. Never fails. */
  default CompletableFuture<Long> usageElsewhere(String what) {
    return CompletableFuture.completedFuture(0L);
  }

  /** Sets who learns of the changes that this node requests, and of its alarms. */
  default void observe(BrokerObserver observer) {}

  /** The quotas of virtual hosts, and how much of them is used. */
  default VhostBytes vhostBytes() {
    return new VhostBytes();
  }

  // ---- the catalog

  /** This node's copy of the catalog. */
  Catalog catalog();

  /** Completes when every {@link CurrentCatalog} of any node will have the change. */
  CompletableFuture<CatalogResult> changeCatalog(CatalogChange change);

  /**
   * @param user whom the events of the change name: empty for the operator, null for the broker
   */
  default CompletableFuture<CatalogResult> changeCatalog(
      CatalogChange change, @Nullable String user) {
    return changeCatalog(change);
  }

  /**
   * Completes when {@link #catalog} has everything that was committed before the call: a
   * linearizable read, for names that were not found.
   */
  CompletableFuture<Void> refreshCatalog();

  /**
   * Whether {@link #catalog} is known to have every change that was answered before the call, on
   * any node. Waits for nothing. Callers use {@link CurrentCatalog}.
   */
  default boolean isCatalogCurrent() {
    return true;
  }

  /** Completes when {@link #catalog} has every change that was answered before the call. */
  default CompletableFuture<Void> awaitCurrentCatalog() {
    return refreshCatalog();
  }

  /**
   * Looks for a definition, and once more in the latest catalog if it is not there.
   *
   * @param missing why the future fails without it
   */
  default <T> CompletableFuture<T> find(
      Supplier<@Nullable T> lookup, Supplier<? extends RuntimeException> missing) {
    T known = lookup.get();
    return known != null
        ? CompletableFuture.completedFuture(known)
        : refreshCatalog()
            .thenApply(
                refreshed -> {
                  T found = lookup.get();
                  if (found == null) {
                    throw missing.get();
                  }
                  return found;
                });
  }

  /**
   * Checks a password, or a token in its place: then the token names the user. A refusal takes at
   * least a second, whatever the reason. Fails with UNAVAILABLE if too many logins wait, or if the
   * directory does not answer.
   *
   * @param address of the client, without its port: addresses take turns when many wait
   */
  CompletableFuture<Login> authenticate(String user, String password, String address);

  /** As {@link #authenticate(String, String, String)}, with all that a backend may want to know. */
  default CompletableFuture<Login> authenticate(LoginRequest request) {
    return authenticate(request.user(), request.password(), request.network());
  }

  /** A shard for a new replicated queue: of all shards, or with a preferred leader on this node. */
  int placeQueue(boolean balanced);

  /** The unreplicated shard of this node, for queues that end with it. */
  int localShard();

  // ---- messages

  /**
   * Appends a message to queues. {@code completion} is notified once, after the last of them: with
   * UNROUTED if all were deleted meanwhile.
   */
  void publish(
      Message message, PublishOptions options, List<QueueRef> queues, Completion completion);

  /**
   * Removes delivered messages from their queue.
   *
   * @param consumer that they were delivered to: {@link ConsumerHandle#id} or {@link
   *     GetResult#consumer}
   * @param urgent whether a client waits for the result; otherwise it may wait for {@code
   *     shard.ack-delay-us}
   */
  void ack(QueueRef queue, long consumer, long[] positions, boolean urgent, Completion completion);

  /** Makes the acks urgent that this node has sent to a shard: a client now waits for them. */
  void hurryAcks(int shard);

  /** As {@link #ack}, for messages that the client rejected: they may be dead-lettered. */
  void reject(QueueRef queue, long consumer, long[] positions, Completion completion);

  /** Makes delivered messages ready again, at their positions, with a higher delivery count. */
  void requeue(QueueRef queue, long consumer, long[] positions, Completion completion);

  /** As {@link #reject} or {@link #requeue}. A broker may keep the feedback with the messages. */
  default void giveBack(
      QueueRef queue,
      long consumer,
      long[] positions,
      boolean isRejected,
      Feedback feedback,
      Completion completion) {
    if (isRejected) {
      reject(queue, consumer, positions, completion);
    } else {
      requeue(queue, consumer, positions, completion);
    }
  }

  /**
   * Publishes messages and ends deliveries, as a whole or not at all, in any queues and through any
   * failure. Completes when the queues have the messages. Consumers may see the messages of one
   * queue before those of another.
   *
   * <p>Refused with PRECONDITION_FAILED, without any effect, if a limit refuses a message or if a
   * delivery is no longer with its consumer. Likewise if a stream has another offset stored than
   * the expected one, or if the offsets are in several shards.
   */
  CompletableFuture<Void> commit(Commit commit);

  CompletableFuture<ConsumerHandle> consume(
      QueueRef queue, ConsumerOptions options, DeliveryListener listener);

  /**
   * Takes one message, which may have a {@linkplain LargeBodies large body}. With {@code autoAck}
   * it is acked before it is sent.
   */
  CompletableFuture<GetResult> get(QueueRef queue, boolean autoAck);

  /**
   * Reads messages and leaves them in the queue, a page at a time, in the order of their positions:
   * also those that a consumer has. The queue and its messages do not change, and consumers do not
   * notice.
   */
  CompletableFuture<PeekResult> peek(QueueRef queue, PeekOptions options);

  /** The frontends of this node count here, and the administration reads it. */
  MessageCounts messageCounts();

  /** What this node records of each message. */
  default MessageRecords records() {
    return MessageRecords.NONE;
  }

  // ---- queues

  CompletableFuture<QueueStats> stats(QueueRef queue);

  /**
   * The statistics of several queues of a shard, by id: one request for a whole page of them.
   * Without deleted queues and those that are between two shards.
   */
  default CompletableFuture<Map<Long, QueueStats>> stats(int shard, List<Long> queues) {
    return CompletableFuture.completedFuture(Map.of());
  }

  /**
   * Has the leaders count what other settings would remove from queues. Never fails. The result is
   * by the id of the queue, and lacks those that were not counted.
   *
   * @param replyMs after which a silent leader is given up
   * @param totalMs after which the count ends
   */
  default CompletableFuture<Map<Long, RemovalForecast>> forecastRemovals(
      Map<QueueRef, QueueSettings> settings, long replyMs, long totalMs) {
    return CompletableFuture.completedFuture(Map.of());
  }

  /** The consumers with unacknowledged messages of a queue, and its single active consumer. */
  CompletableFuture<List<QueueStats.OfConsumer>> consumerStats(QueueRef queue);

  /**
   * The largest tenants of a queue.
   *
   * @param max from 1 to {@link QueueTenants#MAX_LISTED}
   */
  default CompletableFuture<QueueTenants> tenants(QueueRef queue, int max) {
    return CompletableFuture.completedFuture(QueueTenants.NONE);
  }

  /**
   * How many more messages of each of these tenants may wait in a queue. A tenant that the result
   * lacks has no cap.
   *
   * @param tenants at least one, as {@code PublishOptions.tenant} gives them
   */
  default CompletableFuture<Map<Long, Long>> roomOfTenants(QueueRef queue, Set<Long> tenants) {
    return CompletableFuture.completedFuture(Map.of());
  }

  /** The consumers and gets of this node, by the id of their queue. It asks no leader. */
  Map<Long, LocalConsumers> localConsumers();

  /** Ready and unacknowledged messages, and consumers, of all queues of a shard together. */
  default CompletableFuture<QueueStats> totals(int shard) {
    return stats(new QueueRef(0, shard));
  }

  /**
   * The figures of the queues of a shard with the most traffic, and of those with the most
   * messages, by the ids of the queues. With the id 0 the {@link #totals}.
   *
   * @param count of each of the two kinds
   */
  CompletableFuture<Map<Long, QueueStats>> busiest(int shard, int count);

  /**
   * As {@link #stats}, for a client that declared a queue that exists. An auto-delete queue whose
   * consumers were all lost with their nodes is kept for this client.
   */
  CompletableFuture<QueueStats> redeclare(QueueRef queue);

  /**
   * Stops or resumes the deliveries and gets of a queue that is no stream. {@code completion} gets
   * UNROUTED if the queue is deleted, and REJECTED if its leader cannot do it.
   */
  default void setPaused(QueueRef queue, boolean isPaused, Completion completion) {
    completion.done(Outcome.REJECTED);
  }

  /** Removes all ready messages for ever; completes with their number. */
  CompletableFuture<Long> purge(QueueRef queue);

  /**
   * Returns a user's {@link #purge} for a queue and its transit queues. Unless it is for ever, the
   * {@link #trash} keeps their messages as one entry.
   */
  default Function<QueueRef, CompletableFuture<Long>> purgeBy(String user, boolean isForever) {
    return this::purge;
  }

  /**
   * Deletes a queue if the condition holds; refused with PRECONDITION_FAILED otherwise. Its leader
   * decides: from then on it accepts no message. Completes with the number of ready messages, 0 for
   * a deleted queue or without a leader, when every connected node knows of the deletion.
   */
  CompletableFuture<Long> delete(QueueRef queue, DeleteCondition condition);

  /** With the user of {@link #changeCatalog(CatalogChange, String)}. */
  default CompletableFuture<Long> delete(
      QueueRef queue, DeleteCondition condition, @Nullable String user) {
    return delete(queue, condition);
  }

  /** Unless the deletion is for ever, the {@link #trash} keeps the messages. */
  default CompletableFuture<Long> delete(
      QueueRef queue, DeleteCondition condition, @Nullable String user, boolean isForever) {
    return delete(queue, condition, user);
  }

  /** What purges and deletions have removed. */
  default Trash trash() {
    throw new RefusedException(RefusedException.Reason.COMMAND_INVALID, "this broker has no trash");
  }

  /** Whether the queue was in the memory of a node that has been unreachable for 3 s. */
  boolean isLost(QueueRef queue);

  /**
   * Removes the queues that were lost with their node from a route. They must not turn the confirm
   * of a message that other queues accepted into a nack, or hold back dead letters.
   */
  default List<QueueRef> withoutLost(List<QueueRef> queues) {
    for (int i = 0; i < queues.size(); i++) {
      if (!queues.get(i).replicated() && isLost(queues.get(i))) {
        return RoutedQueues.filter(queues, queue -> queue.replicated() || !isLost(queue));
      }
    }
    return queues;
  }

  /** What only streams can do. */
  default Streams streams() {
    throw new RefusedException(
        RefusedException.Reason.COMMAND_INVALID, "this broker has no streams");
  }

  /** Writes and reads the bodies that messages do not contain themselves. */
  default LargeBodies largeBodies() {
    throw new RefusedException(
        RefusedException.Reason.COMMAND_INVALID, "this broker has no large bodies");
  }

  /** Keeps the large bodies of messages from being freed until the result is run. */
  default Runnable holdBodies(List<Message> messages) {
    List<BodyDownload> held =
        messages.stream()
            .filter(Message::hasLargeBody)
            .map(message -> largeBodies().download(message.getLargeBody()))
            .toList();
    return () -> held.forEach(BodyDownload::close);
  }

  // ---- flow control

  /** For a connection that publishes. */
  default PublisherBudget newPublisherBudget() {
    return PublisherBudget.UNLIMITED;
  }

  /** False while all publishers have to pause, because of an alarm. */
  boolean isWritable();

  /** Also false while the shard of one of the queues needs a node that is low on disk. */
  default boolean isWritable(List<QueueRef> queues) {
    return isWritable();
  }

  /** Why publishers pause, for {@code connection.blocked}; never empty. */
  String blockedReason();

  /** Runs {@code task} once when {@link #isWritable}, possibly at once. It must not block. */
  void onWritable(Runnable task);

  /** The memory that this node has for the messages of its clients. */
  default MemoryBudget memory() {
    return MemoryBudget.UNLIMITED;
  }
}
