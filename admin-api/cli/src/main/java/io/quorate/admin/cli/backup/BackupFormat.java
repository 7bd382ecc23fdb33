package io.quorate.admin.cli.backup;

import com.google.protobuf.ByteString;
import io.quorate.admin.v1.BackupUpload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Reads the files of a backup. Their formats belong to the node, whose jar provides this service.
 */
public interface BackupFormat {

  /** A queue in a backup. */
  record SavedQueue(
      String vhost, String name, String type, long messages, long bytes, Opener opener) {}

  interface Opener {
    Contents open() throws IOException;
  }

  /** What the command line sends for one queue. */
  interface Contents {
    /** The request of RestoreQueue, without the name of the target. */
    BackupUpload queue();

    /** The data of RestoreMessages that follows a position; empty at the end. */
    ByteString messagesAfter(long position) throws IOException;

    /** The data of the last call of RestoreMessages. */
    ByteString end();
  }

  /**
   * A virtual host in a backup.
   *
   * @param definitions the request of RestoreVhost
   * @param cluster the id of the saved cluster
   * @param queues in the order in which they are restored
   */
  record SavedVhost(BackupUpload definitions, String cluster, List<SavedQueue> queues) {}

  /** Fails with a text for the user if the backup is incomplete or damaged. */
  List<SavedQueue> list(Path directory) throws IOException;

  /** As {@link #list}; empty if the backup lacks this virtual host. */
  Optional<SavedVhost> findVhost(Path directory, String name) throws IOException;
}
