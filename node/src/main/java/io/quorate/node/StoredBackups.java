package io.quorate.node;

import com.google.protobuf.ByteString;
import io.quorate.admin.cli.backup.BackupFormat;
import io.quorate.admin.cli.backup.BackupFormat.SavedQueue;
import io.quorate.admin.v1.BackupUpload;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.cluster.backup.BackupQueues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Lets the command line read the queues of a backup. */
public final class StoredBackups implements BackupFormat {

  private record Opened(BackupUpload queue, BackupQueues.Reader reader) implements Contents {
    @Override
    public ByteString messagesAfter(long position) throws IOException {
      return reader.read(position).toByteString();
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
