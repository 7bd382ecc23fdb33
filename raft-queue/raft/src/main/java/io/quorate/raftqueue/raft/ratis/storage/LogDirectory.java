package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The directory with the log segments and the vote file of a group.
 *
 * <p>Ratis forces the files but not the directory. Without forcing the directory, a power failure
 * could undo a vote or delete a new segment. Thread-safe.
 */
public final class LogDirectory {
  /** Two changes within this time may have the same modification time. */
  private static final long CLOCK_GRANULARITY_MS = 20;

  private final Path path;
  private final VoteFiles votes;

  /** Modification time of the directory when it was last forced; null if it must be forced. */
  private @Nullable Long forcedAtMs;

  public LogDirectory(Path path) {
    this.path = path;
    this.votes = new VoteFiles(path);
  }

  public Path path() {
    return path;
  }

  /** Forces the directory and keeps the current vote. */
  public synchronized void force() throws IOException {
    votes.keep();
    long modifiedMs = Files.getLastModifiedTime(path).toMillis();
    DurableFiles.forceDirectory(path);
    forcedAtMs = System.currentTimeMillis() - modifiedMs > CLOCK_GRANULARITY_MS ? modifiedMs : null;
  }

  /** Forces the directory if a file was created, deleted or renamed since the last time. */
  public synchronized void forceIfChanged() throws IOException {
    Long forced = forcedAtMs;
    if (forced == null || forced != Files.getLastModifiedTime(path).toMillis()) {
      force();
    }
  }
}
