package io.quorate.raftqueue.cluster.backup;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupManifest;
import io.quorate.message.v1.SavedPart;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.cluster.backup.repository.SavedBackup;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.saved.SavedParts;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.stream.StreamState;
import java.io.IOException;
import java.io.InputStream;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reads single queues from a backup, and needs no node. It holds one shard in memory at a time. For
 * one thread.
 */
public final class BackupQueues {

  /** A queue in the backup, with the messages that were on their way to it. */
  public static final class Listed {
    private final BackupContents contents;
    private final BackupContents.Found found;

    private Listed(BackupContents contents, BackupContents.Found found) {
      this.contents = contents;
      this.found = found;
    }

    public QueueDefinition definition() {
      return found.definition;
    }

    public long messages() {
      return found.messages + found.incoming.stream().mapToLong(Incoming::count).sum();
    }

    public long bytes() {
      return found.bytes + found.incoming.stream().mapToLong(Incoming::bytes).sum();
    }

    /** No message that had arrived in the queue has a higher position. */
    public long lastPosition() {
      return found.lastPosition;
    }
  }

  /** The messages of one queue. */
  public interface Reader {
    /** Returns those that follow a position, and none at the end. */
    SavedPart read(long after) throws IOException;

    /** What follows the last messages. */
    default SavedPart end() {
      return SavedPart.getDefaultInstance();
    }
  }

  private final SavedShards shards;
  private final BackupManifest manifest;
  private final DeadLetterFormat format;
  private final LocalCatalog catalog = new LocalCatalog(queue -> {});

  /** Fails with a text for the user if the backup is damaged. */
  public BackupQueues(SavedBackup backup, DeadLetterFormat format) throws IOException {
    this.shards = new SavedShards(backup);
    this.format = format;
    this.manifest = backup.manifest();
    for (BackupGroup group : manifest.getGroupsList()) {
      if (group.getGroup() == RaftGroup.CATALOG) {
        try (InputStream in = backup.open(group.getFiles(0))) {
          CatalogReplica.read(in, catalog);
        }
      }
    }
  }

  public Catalog catalog() {
    return catalog;
  }

  /** When the backup began, as in ISO 8601. */
  public String time() {
    return manifest.getTime();
  }

  /** It differs for each queue of each backup. */
  public String sourceOf(Listed queue) {
    return manifest.getId() + "/" + queue.definition().ref().id();
  }

  /** The definition and the bindings, as {@code Trash.decode} reads them. */
  public ByteString labelOf(Listed queue) {
    return catalog.trashLabels().describe(queue.definition().ref().id()).toByteString();
  }

  /** The queues that the trash would keep too, by virtual host and name. */
  public List<Listed> list() throws IOException {
    BackupContents contents = new BackupContents(shards, catalog, format);
    return contents.restorable().stream()
        .map(found -> new Listed(contents, found))
        .sorted(
            Comparator.comparing(
                Listed::definition,
                Comparator.comparing(QueueDefinition::vhost).thenComparing(QueueDefinition::name)))
        .toList();
  }

  public Reader open(Listed listed) throws IOException {
    Reader whole = new WholeQueue(listed);
    return listed.definition().isStream() ? whole : new BodyPieces(whole, shards::with);
  }

  /** The queue's own messages, and then those that were on their way to it. */
  private final class WholeQueue implements Reader {
    private final BackupContents.Found queue;
    private final Set<Long> wanted;
    private final Reader own;

    /** By the position before their first one. */
    private final TreeMap<Long, Reader> incoming = new TreeMap<>();

    private final long endPosition;
    private SavedPart end = SavedPart.getDefaultInstance();

    WholeQueue(Listed listed) throws IOException {
      queue = listed.found;
      wanted = listed.contents.wantedFor(queue.definition.vhost());
      long base = queue.lastPosition;
      for (Incoming next : queue.incoming) {
        if (next.count() > 0) {
          incoming.put(base, next.open(base, wanted));
          base += next.count();
        }
      }
      endPosition = base;
      BackupGroup group = queue.group;
      StreamState stream = group == null ? null : stateIn(shards.open(group, wanted)).stream();
      if (group == null) {
        own = after -> SavedPart.getDefaultInstance();
      } else if (stream == null) {
        own = after -> readMessages(group, after);
      } else {
        SavedShards.Records records = shards.new Records(group, stream);
        own =
            after -> {
              long offset = Math.max(after, stream.firstOffset());
              return SavedParts.ofBlocks(records.blocksFrom(offset), offset, stream.nextOffset());
            };
        end = SavedParts.endOf(stream, endPosition);
      }
    }

    private QueueState stateIn(ShardState shard) {
      return Objects.requireNonNull(SavedShards.find(shard, queue.id()));
    }

    private SavedPart readMessages(BackupGroup group, long after) throws IOException {
      ShardState shard = shards.open(group, wanted);
      QueueMessages messages = stateIn(shard).messages();
      return SavedShards.await(
          new SavedParts.OfQueue(shard.store(), messages, queue.definition, shards.timeMs())
              .read(
                  after,
                  SavedParts.MAX_MESSAGES,
                  at -> messages.isDeadLetter(at) || queue.settled.contains(at)));
    }

    @Override
    public SavedPart read(long after) throws IOException {
      if (after < queue.lastPosition) {
        SavedPart part = own.read(after);
        if (part.getMessagesCount() + part.getBlocksCount() > 0) {
          return part;
        }
      }
      long from = Math.max(after, queue.lastPosition);
      if (from >= endPosition) {
        return SavedPart.getDefaultInstance();
      }
      SavedPart.Builder part = incoming.floorEntry(from).getValue().read(from).toBuilder();
      if (queue.definition.isStream()) {
        part.getMessagesBuilderList().forEach(one -> one.setTimeMs(shards.timeMs()));
      }
      if (queue.definition.role() == QueueRole.TRANSIT) {
        part.setIsOfTransit(true);
      }
      return part.build();
    }

    @Override
    public SavedPart end() {
      return end;
    }
  }
}
