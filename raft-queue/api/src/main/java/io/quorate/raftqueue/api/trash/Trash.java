package io.quorate.raftqueue.api.trash;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.SavedPart;
import io.quorate.message.v1.SavedPlace;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.message.PublishOptions;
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

  /** About what an entry takes on each replica of its shard. */
  record Size(int shard, long diskBytes, long heapBytes) {
    private static final long HEAP_BYTES_PER_ENTRY = 2_500;
    private static final long HEAP_BYTES_PER_MESSAGE = 3;
    private static final long DISK_BYTES_PER_MESSAGE = 32;

    public static Size of(TrashEntry entry) {
      return new Size(entry.id().shard(), entry.bytes(), entry.heapBytes());
    }

    /**
     * Estimates an entry that does not exist yet.
     *
     * @param bytes of the bodies and properties, or of the segments of a stream
     */
    public static Size estimate(QueueDefinition queue, long messages, long bytes) {
      long indexed = queue.isStream() ? 0 : messages;
      return new Size(
          queue.ref().shard(),
          bytes + indexed * DISK_BYTES_PER_MESSAGE,
          HEAP_BYTES_PER_ENTRY + indexed * HEAP_BYTES_PER_MESSAGE);
    }
  }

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

  /**
   * What the broker has put into the trash of any shard, the most messages first. It does not wait,
   * and can be a few seconds old.
   */
  List<UnaskedRemoval> unasked();

  /** As {@link #unasked}, for the name of one queue. */
  List<UnaskedRemoval> unaskedOf(QueueDefinition queue);

  /** Why a purge or a deletion of this queue makes no entry; null if it makes one. */
  @Nullable String whyNotKept(QueueDefinition queue);

  /** As {@link #whyNotKept(QueueDefinition)}, under other policies than the present ones. */
  @Nullable String whyNotKept(QueueDefinition queue, PolicyChoice policies);

  /** Why single messages of a queue would not go to the trash under these policies; else null. */
  @Nullable String whySinglesNotKept(QueueDefinition queue, PolicyChoice policies);

  /** Why some node would not keep all these entries beside those being restored; else null. */
  @Nullable String whyNoRoom(List<Size> sizes);

  /**
   * Begins to move the remaining messages into a queue. The cluster goes on by itself.
   *
   * @param after an older entry whose restore has to end first; null for none
   */
  CompletableFuture<TrashEntry> restore(
      TrashEntry entry, QueueDefinition target, @Nullable TrashEntry after);

  /** Removes entries with their messages. One that does not exist is no error. */
  CompletableFuture<Void> drop(List<TrashEntry> entries);

  /**
   * Keeps messages that are in no queue of this cluster, as if a queue of this name had had them.
   * It completes when they are committed, or at once if the trash is off. As with a publish, the
   * caller bounds what is in flight.
   */
  CompletableFuture<Void> keep(
      String vhost, String name, TrashEntry.Cause cause, List<Message> messages);

  /** As {@link #keep}, for an unroutable message whose delay and time to live outlast a restore. */
  CompletableFuture<Void> keepDelayed(
      String vhost, String name, Message message, PublishOptions options);

  // ---- deleted definitions

  DefinitionEntry.Source definitions();

  /** Why no deleted definition makes an entry; null if they do. */
  @Nullable String whyDefinitionsNotKept();

  /** Why the deletion of this exchange makes no entry; null if it makes one. */
  @Nullable String whyNotKept(ExchangeDefinition exchange);

  /** As {@link #whyNotKept(ExchangeDefinition)}, under other policies than the present ones. */
  @Nullable String whyNotKept(ExchangeDefinition exchange, PolicyChoice policies);

  // ---- queues from a backup

  /** Whether all nodes know a {@code RestoreHold} and a {@link SavedPlace}: from level 5 on. */
  boolean canRestoreAsSaved();

  /** Reads a queue in the form that the reader of a backup gives it. */
  SavedQueue decode(ByteString label);

  /**
   * Adds as many messages as the target has room for, except those that it has got from this source
   * before. Fails with PRECONDITION_FAILED if it has room for none. From level 5 on, records of a
   * stream keep their offsets and times as far as the target allows it: see {@link SavedPlace}.
   */
  CompletableFuture<Step> store(QueueDefinition target, String source, SavedPart part);

  /**
   * Follows the last records of a stream. Completes with whether the target ends where the saved
   * stream did, and so has taken the offsets of its consumers.
   */
  CompletableFuture<Boolean> endStream(QueueDefinition target, SavedPlace end);
}
