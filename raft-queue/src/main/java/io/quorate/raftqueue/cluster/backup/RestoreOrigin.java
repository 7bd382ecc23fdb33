package io.quorate.raftqueue.cluster.backup;

import io.quorate.raftqueue.cluster.backup.repository.Repository;
import io.quorate.raftqueue.cluster.backup.repository.SavedBackup;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/** The backup that the settings of a node ask for, and the one that its data has come from. */
final class RestoreOrigin {

  private final Path dataDir;
  private final String place;
  private final Optional<Instant> at;

  /** Has the id of the backup that the data came from. */
  private final Path idFile;

  /** Has the settings that chose it, if its place can get newer backups and lose this one. */
  private final Path choiceFile;

  RestoreOrigin(ClusterConfig config) {
    this.dataDir = config.dataDir();
    this.place = config.settings().get(ClusterSettings.RESTORE);
    this.at = config.settings().get(ClusterSettings.RESTORE_AT);
    this.idFile = dataDir.resolve("restored");
    this.choiceFile = dataDir.resolve("restored-from");
  }

  SavedBackup open(Repository repository) throws IOException {
    return repository.open(at.orElse(null));
  }

  void remember(SavedBackup backup) throws IOException {
    DurableFiles.write(choiceFile, backup.isInRepository() ? choice() : "");
    DurableFiles.write(idFile, backup.manifest().getId());
  }

  private String choice() {
    return place + "\n" + at.map(Instant::toString).orElse("") + "\n";
  }

  /**
   * Fails unless the node's data has come from the backup that it is asked to restore. With
   * unchanged settings it does not touch a repository, so no restart depends on a bucket.
   */
  void requireRestored() throws IOException {
    boolean isSameChoice =
        Files.exists(choiceFile) && Files.readString(choiceFile).equals(choice());
    if (!Files.exists(idFile) || (!isSameChoice && namesAnotherBackup())) {
      throw new IOException(
          "this node has other data in %s: expected an empty directory".formatted(dataDir));
    }
  }

  private boolean namesAnotherBackup() throws IOException {
    try (Repository repository = Repository.at(place)) {
      return !repository.list().isEmpty()
          && !open(repository).manifest().getId().equals(Files.readString(idFile));
    }
  }
}
