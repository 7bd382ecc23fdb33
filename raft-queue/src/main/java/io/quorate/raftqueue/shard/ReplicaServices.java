package io.quorate.raftqueue.shard;

import io.quorate.log.v1.Operation;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.records.RecordSink;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.raft.StoredSnapshot;
import io.quorate.raftqueue.stream.Surplus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the replicas of shards need of their node. Thread-safe; no call blocks. */
public interface ReplicaServices {

  /** The queues in this node's copy of the catalog. */
  QueueDefinitions definitions();

  /**
   * Completes when this node's catalog has every change that was complete before; fails if the
   * catalog has not started.
   */
  CompletableFuture<Void> refreshCatalog();

  /**
   * Completes when this node's catalog has every change from before the start of this process, and
   * a level that this release serves. Until then the catalog passes through its past states. Never
   * fails.
   */
  CompletableFuture<Void> catalogReplayed();

  /** How many nodes the cluster has lost or removed; known once the catalog is replayed. */
  int departedNodes();

  /** The bounds that are no settings. */
  default LeaderContext.Bounds bounds() {
    return LeaderContext.Bounds.DEFAULT;
  }

  /** Takes the records of what the entries do to messages. */
  default RecordSink records() {
    return RecordSink.OFF;
  }

  /** The time by which messages expire, in milliseconds since 1970. */
  long clusterTimeMs();

  /**
   * Publishes a dead letter to its exchange.
   *
   * @param done called once, on any thread; not called when the node stops
   */
  void forward(DeadLetter letter, Consumer<DeadLetter.Fate> done);

  /** As {@link io.quorate.raftqueue.api.message.DeadLetterFormat#header}. */
  default @Nullable Object header(Message message, String name) {
    return null;
  }

  /** As {@link io.quorate.raftqueue.queue.leader.context.LeaderContext#isInRing}. */
  default boolean isInRing(Message letter, long sourceId, long targetId) {
    return false;
  }

  /**
   * Sends an operation to another shard, as this node's session.
   *
   * @param done as in {@link #forward}, with false if the operation has to be sent again
   */
  void send(int shard, Operation operation, Consumer<Boolean> done);

  /** Nodes whose frontends are connected to this node, itself included. */
  Set<Integer> connectedFrontends();

  /** The memory budget that the replicas of this node share. */
  PageBudget pageBudget();

  /** The memory for keys that the replicas of this node share; null if it has no limit. */
  default @Nullable KeyBudget keyBudget() {
    return null;
  }

  /** Runs the tasks that write snapshots. */
  Executor snapshotWriter();

  /**
   * Creates the pages of a new state.
   *
   * @param snapshotFiles directory with the page files of the snapshot that is restored; null if
   *     the state begins empty
   * @param owner runs the callbacks of the pages
   */
  Pages openPages(int shard, @Nullable Path snapshotFiles, Executor owner);

  /**
   * Reads the records of a snapshot that have come from another replica. Blocks.
   *
   * @param onDamage receives the name of a page file and the offsets of its damaged records
   */
  default void findDamagedPages(
      int shard, Path snapshot, Path snapshotFiles, BiConsumer<String, Set<Long>> onDamage)
      throws IOException {}

  /**
   * Begins the copy of a snapshot to a follower. May read the disk.
   *
   * @return null if the follower has to be sent the whole snapshot
   */
  default @Nullable SnapshotPrelude beginCopy(int shard, int follower, StoredSnapshot snapshot)
      throws IOException {
    return null;
  }

  /**
   * Opens the streams of a new replica.
   *
   * @param applied for the loop; supplies null once the replica has failed
   */
  default ReplicaStreams openStreams(
      int shard, EventLoop loop, Supplier<ReplicaStreams.@Nullable Applied> applied) {
    return ReplicaStreams.NONE;
  }

  /** As {@link LeaderContext#split}, with the result on any thread. */
  default void split(
      int shard, long streamId, Surplus surplus, Consumer<Optional<Surplus.Split>> done) {
    done.accept(Optional.empty());
  }

  /**
   * Requests messages of a queue from another replica of the shard. A position has the same message
   * on every replica.
   *
   * @param attempt selects the replica, in turn
   * @return by position, the messages that fit into one reply; fails without a reply
   */
  CompletableFuture<Map<Long, Message>> fetchMessages(
      int shard, long queueId, List<Long> positions, int attempt);

  /**
   * This node's replica leads from now on.
   *
   * @param epoch rises with every leadership of the shard, on any replica
   */
  void onLeading(int shard, long epoch);

  void onNotLeading(int shard, long epoch);

  /** Messages for consumers without acks have left their queue, and cannot be sent. */
  void onUndelivered(int messages);

  /** The memory of a leader contradicts the replicated state. Its leadership begins again. */
  void onDefect(int shard, String finding);

  /**
   * A leader has thrown an exception. Its leadership begins again.
   *
   * @param queueIds the queues that may have caused it
   */
  void onLeaderFailed(int shard, List<Long> queueIds, RuntimeException cause);

  /**
   * An entry has thrown an exception. The replica has stopped and sits out; the node can go on.
   *
   * @param queueIds the queue that has caused it, if one has
   */
  void onReplicaStopped(int shard, long index, List<Long> queueIds, RuntimeException cause);

  /** The disk, the heap or the release fails a replica: the node must stop. */
  void onFailed(Throwable cause);
}
