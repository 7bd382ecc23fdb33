package io.quorate.raftqueue.cluster.backup;

import io.quorate.log.v1.ColumnRecord;
import io.quorate.log.v1.DeletedDefinition;
import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.SnapshotRecord;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.queue.storage.Column;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Finds what needs a {@link RestoreHold} when a whole cluster is restored. It reads the snapshots
 * record by record, and keeps no message.
 */
final class HeldAtRestore {

  private final Map<Long, Long> lastPositions = new HashMap<>();
  private final Set<Long> withMessages = new HashSet<>();
  private final Set<Long> withOwnTtl = new HashSet<>();
  private long lastTrashMs = RestoreHold.NONE;

  /** Takes note of the snapshot of a shard. */
  void read(Path state) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(state))) {
      boolean isInTrash = false;
      SnapshotRecord record;
      while ((record = SnapshotRecord.parseDelimitedFrom(in)) != null) {
        if (record.hasQueue()) {
          isInTrash = record.getQueue().hasTrash();
          note(record.getQueue());
        } else if (record.hasEntries() && !isInTrash) {
          noteMessages(record.getEntries().getQueueId(), record.getEntries().getColumnsList());
        } else if (record.hasChunk() && !isInTrash) {
          noteMessages(record.getChunk().getQueueId(), record.getChunk().getColumnsList());
        }
      }
    }
  }

  private void note(QueueRecord queue) {
    if (queue.hasTrash()) {
      lastTrashMs = Math.max(lastTrashMs, queue.getTrash().getLabel().getTimeMs());
    } else if (queue.getStream().getSegmentsCount() > 0) {
      withMessages.add(queue.getQueueId());
    } else {
      // A queue that moves has an older copy in another shard.
      lastPositions.merge(queue.getQueueId(), Math.max(0, queue.getNextPosition() - 1), Math::max);
    }
  }

  private void noteMessages(long queueId, List<ColumnRecord> columns) {
    withMessages.add(queueId);
    int column = Column.EXPIRES_AT.ordinal();
    if (column < columns.size() && columns.get(column).getValuesCount() > 0) {
      withOwnTtl.add(queueId);
    }
  }

  /** The changes that put the holds into the catalog, when all shards are read. */
  List<CatalogChange> changesOf(LocalCatalog saved) {
    List<CatalogChange> changes = new ArrayList<>();
    for (QueueDefinition queue : saved.queues()) {
      long id = queue.ref().id();
      if (queue.ref().replicated()
          && queue.has(QueueRole.Rule.GOES_TO_TRASH)
          && RestoreHold.isNeeded(
              queue, saved.settings(queue), withMessages.contains(id), withOwnTtl.contains(id))) {
        long upTo = queue.isStream() ? RestoreHold.ALL : lastPositions.getOrDefault(id, 0L);
        changes.add(new CatalogChange.HoldQueue(id, upTo));
      }
    }
    List<DeletedDefinition> deleted =
        saved.trashLabels().readDefinitions(trash -> List.copyOf(trash.all()));
    long trashMs =
        LongStream.concat(
                deleted.stream().mapToLong(DeletedDefinition::getTimeMs),
                saved.trashLabels().tombstones().stream().mapToLong(TrashLabel::getTimeMs))
            .reduce(lastTrashMs, Math::max);
    if (trashMs > 0) {
      changes.add(RestoreHold.setOfTrash(trashMs));
    }
    return changes;
  }
}
