package io.quorate.raftqueue.api.trash;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.SavedPart;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The messages that purges and deletions have removed, in all shards. It checks no rights.
 * Thread-safe, and its futures complete as those of the {@code Broker}.
 */
public interface Trash {

  /**
   * @param entries the latest first
   * @param silentShards those whose entries are missing, because no leader has answered
   */
  record Contents(List<TrashEntry> entries, List<Integer> silentShards) {}

  /**
   * How far a restore has come.
   *
   * @param position the target has all saved messages up to this one
   * @param messages how many of them it has just got
   */
  record Step(long position, long messages) {}

  /**
   * Has the entries of all purges and deletions that were answered before. Null stands for any
   * name.
   *
   * @param waitMs after which a shard counts as silent
   */
  CompletableFuture<Contents> list(@Nullable String vhost, @Nullable String queue, long waitMs);

  /**
   * As {@link #list}, for one queue, whose shards alone are asked. It has no entries if one is
   * silent.
   */
  CompletableFuture<List<TrashEntry>> entriesOf(QueueDefinition queue, long waitMs);

  /** An entry with its bindings. Fails with NOT_FOUND. */
  CompletableFuture<TrashEntry> get(TrashEntry.Id id);

  /** Why a purge or a deletion of so many bytes could not be undone; null if it could. */
  @Nullable String whyNotKept(QueueDefinition queue, long bytes);

  /** Begins to move the remaining messages into a queue. The cluster goes on by itself. */
  CompletableFuture<TrashEntry> restore(TrashEntry entry, QueueDefinition target);

  /** Removes entries with their messages. One that does not exist is no error. */
  CompletableFuture<Void> drop(List<TrashEntry> entries);

  // ---- queues from a backup

  /** Reads a queue in the form that the reader of a backup gives it. */
  SavedQueue decode(ByteString label);

  /**
   * Adds as many messages as the target has room for, except those that it has got from this source
   * before. Fails with PRECONDITION_FAILED if it has room for none.
   */
  CompletableFuture<Step> store(QueueDefinition target, String source, SavedPart part);
}
