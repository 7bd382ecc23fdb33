package io.quorate.node;

import com.google.protobuf.ByteString;
import io.quorate.admin.cli.backup.BackupFormat;
import io.quorate.admin.cli.backup.BackupFormat.SavedQueue;
import io.quorate.admin.definitions.VhostFile;
import io.quorate.admin.v1.BackupUpload;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.cluster.backup.BackupQueues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lets the command line read the queues of a backup. */
public final class StoredBackups implements BackupFormat {

  private record Opened(BackupUpload queue, BackupQueues.Reader reader) implements Contents {
    @Override
    public ByteString messagesAfter(long position) throws IOException {
      return reader.read(position).toByteString();
    }

    @Override
    public ByteString end() {
      return reader.end().toByteString();
    }
  }

  @Override
  public List<SavedQueue> list(Path directory) throws IOException {
    try {
      BackupQueues backup = new BackupQueues(directory);
      return backup.list().stream().map(queue -> describe(backup, queue)).toList();
    } catch (ReleaseException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public Optional<SavedVhost> findVhost(Path directory, String name) throws IOException {
    try {
      return findVhost(new BackupQueues(directory), name);
    } catch (ReleaseException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** A transit queue has the older messages of its source, and each shard is read once in turn. */
  private static Optional<SavedVhost> findVhost(BackupQueues backup, String name)
      throws IOException {
    Catalog catalog = backup.catalog();
    if (catalog.vhost(name) == null) {
      return Optional.empty();
    }
    List<SavedQueue> queues =
        backup.list().stream()
            .filter(queue -> queue.definition().vhost().equals(name) && isRestored(queue))
            .sorted(
                Comparator.comparing(
                    BackupQueues.Listed::definition,
                    Comparator.comparing(
                            (QueueDefinition queue) -> queue.role() != QueueRole.TRANSIT)
                        .thenComparingInt(queue -> queue.ref().shard())))
            .map(queue -> describe(backup, queue))
            .toList();
    BackupUpload definitions =
        BackupUpload.newBuilder()
            .setVhost(name)
            .setSource(backup.time())
            .setData(ByteString.copyFromUtf8(VhostFile.of(catalog, name).toJson()))
            .build();
    return Optional.of(new SavedVhost(definitions, catalog.membership().clusterId(), queues));
  }

  private static boolean isRestored(BackupQueues.Listed queue) {
    QueueRole role = queue.definition().role();
    return role != QueueRole.END_MARKER && (role != QueueRole.TRANSIT || queue.messages() > 0);
  }

  private static SavedQueue describe(BackupQueues backup, BackupQueues.Listed queue) {
    QueueDefinition definition = queue.definition();
    return new SavedQueue(
        definition.vhost(),
        definition.name(),
        definition.type(),
        queue.messages(),
        queue.bytes(),
        () ->
            new Opened(
                BackupUpload.newBuilder()
                    .setData(backup.labelOf(queue))
                    .setSource(backup.sourceOf(queue))
                    .setBytes(queue.bytes())
                    .setLastPosition(queue.lastPosition())
                    .build(),
                backup.open(queue)));
  }
}
