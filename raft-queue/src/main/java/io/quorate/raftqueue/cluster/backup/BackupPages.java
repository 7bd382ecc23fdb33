package io.quorate.raftqueue.cluster.backup;

import io.quorate.raftqueue.queue.storage.disk.SnapshotPages;
import io.quorate.raftqueue.shard.ShardReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps damaged page files out of one snapshot of a backup, where nobody could repair them. For one
 * thread at a time.
 */
final class BackupPages {
  static final String DIRECTORY = "pages";

  private final @Nullable ShardReplica replica;
  private final Path directory;
  private final Map<String, SnapshotPages> listed = new HashMap<>();

  /**
   * @param replica null for the catalog
   * @param directory of the snapshot
   */
  BackupPages(@Nullable ShardReplica replica, Path directory) {
    this.replica = replica;
    this.directory = directory;
  }

  /** Learns which files a snapshot needs, and fails if one is missing. */
  void readList(Path state) {
    if (replica == null) {
      return;
    }
    try {
      SnapshotPages.of(state, BackupPages::refuseShedMessages)
          .forEach((name, pages) -> listed.put(DIRECTORY + "/" + name, pages));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    for (String file : listed.keySet()) {
      if (Files.notExists(directory.resolve(file))) {
        check(file);
      }
    }
  }

  private static void refuseShedMessages() {
    throw new IllegalStateException(
        "the replica is behind, and lacks messages that were removed later");
  }

  /** Fails for a damaged page file, and begins its repair. Other files pass. */
  void check(String file) {
    SnapshotPages pages = listed.get(file);
    if (replica == null || pages == null) {
      return;
    }
    Path path = directory.resolve(file);
    try {
      Set<Long> damaged = pages.findDamaged(path);
      if (!damaged.isEmpty()) {
        replica.onDamagedPages(path.getFileName().toString(), damaged);
        throw new IllegalStateException(file + " is damaged, and the node tries to repair it");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
