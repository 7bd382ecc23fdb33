package io.quorate.raftqueue.api.message;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.raftqueue.api.stream.StreamStats;
import io.quorate.raftqueue.api.stream.StreamTracking;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * What only streams can do, for the frontends of one node. For everything else a stream is a queue
 * of the {@code Broker}: it is declared and deleted there, and takes messages from {@code
 * Broker.publish} and {@code Broker.commit}. {@code Broker.consume} registers a reader, which
 * counts as a consumer and learns of the deletion, but gets no deliveries: it calls {@link #read}.
 *
 * <p>Thread-safe. Calls that one thread makes for one stream take effect in their order, together
 * with those to the {@code Broker}; only {@link #read} does not wait for earlier calls. Futures
 * complete as those of the broker, and fail with NOT_FOUND if the stream is deleted.
 */
public interface Streams {
  /** Maximum bytes in UTF-8 of the name of an offset, of a group, and of a publisher. */
  int MAX_NAME_BYTES = 255;

  // ---- records

  /**
   * Appends entries, once, also through a failover. ACCEPTED also confirms the entries that were
   * dropped as duplicates; UNROUTED says that the stream is deleted.
   */
  void append(QueueRef stream, AppendedEntries entries, Completion completion);

  /** The highest id of a publisher's reference that the stream has taken; 0 without one. */
  CompletableFuture<Long> lastId(QueueRef stream, String reference);

  /** Where a reader begins. The first record and a number need no leader. */
  CompletableFuture<StreamCursor> resolve(QueueRef stream, StreamStart start);

  /**
   * Reads blocks from any replica; only a part of a large one if memory is short. A cursor before
   * the first record continues there. To end a read that waits, cancel the future that this method
   * has returned.
   */
  CompletableFuture<StreamRead> read(
      QueueRef stream, StreamCursor cursor, StreamRead.Options options);

  /**
   * Removes the records before an offset; all of them if it is beyond the end. Unless that is for
   * ever, the trash keeps them as a purge by this user.
   */
  CompletableFuture<Void> trim(QueueRef stream, long firstOffset, String user, boolean isForever);

  // ---- consumers

  /**
   * Stores the offset of the last record that a named consumer has processed. Callers bound how
   * many of these are pending. A name that is empty or too long is REJECTED.
   *
   * @param urgent as in {@code Broker.ack}
   */
  void storeOffset(
      QueueRef stream, String name, long offset, boolean urgent, Completion completion);

  /** Empty if none is stored under this name. */
  CompletableFuture<OptionalLong> storedOffset(QueueRef stream, String name);

  /**
   * Joins the group of a name, in which one member at a time is active. The member counts as a
   * consumer of the stream. The listener may be called before the caller has seen the result.
   *
   * @param partition the number of the stream in its super stream, else 0. In the order of joining,
   *     member number {@code partition % members} is active
   */
  CompletableFuture<GroupMember> join(
      QueueRef stream, String name, int partition, GroupMember.Listener listener);

  /** Only for {@link ReaderHalt#set}. */
  default void reportHalt(ReaderHalt reader, long offset) {}

  // ---- administration

  /** {@code QueueDetails.stream} has the same. */
  CompletableFuture<StreamStats> stats(QueueRef stream);

  CompletableFuture<StreamTracking> tracking(QueueRef stream);
}
