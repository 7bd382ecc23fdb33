package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.Platform;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.Striped;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purged log segments of a group, which new segments are written over (decision 0037).
 *
 * <p>Up to {@value #MAX_SPARES} segments have a second hard link in the directory {@code spare} of
 * its group, with its first index as name. It is the only link once Ratis has purged the segment.
 * The file may then be used again: all entries in it have lower indexes than those of any new
 * segment, so {@link OpenSegment} can tell them apart.
 */
public final class SpareSegments {
  private static final Logger LOG = LoggerFactory.getLogger(SpareSegments.class);

  /**
   * Maximum number of segments, purged or in use, that a group writes over again. By default four
   * fill between two snapshots, one has the end of the last snapshot, and one begins meanwhile.
   */
  private static final int MAX_SPARES = 6;

  private static final Striped<Lock> LOCKS = Striped.lazyWeakLock(1 << 16);

  private SpareSegments() {}

  /** Returns what keeps {@link #clear} from deleting a spare between {@link #find} and its use. */
  public static Lock lockOf(Path segment) {
    return LOCKS.get(logDirectory(segment));
  }

  private static Path logDirectory(Path segment) {
    return Objects.requireNonNull(segment.toAbsolutePath().getParent());
  }

  private static Path directory(Path logDirectory) {
    return logDirectory.resolveSibling("spare");
  }

  /**
   * Returns a purged segment for a new one, or null. Deletes those that Ratis deleted because their
   * entries were replaced: these may have higher indexes.
   *
   * @param segment path of the new segment
   */
  public static @Nullable Path find(Path segment) throws IOException {
    Path logDirectory = logDirectory(segment);
    long lowest = OpenSegment.firstIndex(segment);
    for (Path other : DurableFiles.list(logDirectory)) {
      lowest = Math.min(lowest, OpenSegment.firstIndex(other));
    }
    Path found = null;
    for (Path spare : DurableFiles.list(directory(logDirectory))) {
      if (!isOnlyLink(spare)) {
        continue;
      }
      if (Long.parseLong(spare.getFileName().toString()) < lowest) {
        found = spare;
      } else {
        Files.delete(spare);
      }
    }
    if (found != null) {
      DurableFiles.forceDirectory(logDirectory); // else its old name could return after a power cut
    }
    return found;
  }

  private static boolean isOnlyLink(Path file) throws IOException {
    return Files.getAttribute(file, "unix:nlink") instanceof Integer links && links == 1;
  }

  /**
   * Gives a purged segment the name of the new one.
   *
   * @param spare null if the new segment exists already
   */
  public static void use(@Nullable Path spare, Path segment) throws IOException {
    if (spare != null) {
      Files.move(spare, segment, StandardCopyOption.ATOMIC_MOVE);
    }
    if (!Platform.isPosix(segment)) {
      return; // only the count of its links tells that a segment was purged
    }
    Path directory = directory(logDirectory(segment));
    try {
      Files.createDirectories(directory);
      if (DurableFiles.list(directory).size() >= MAX_SPARES) {
        return; // Ratis frees the space of further ones when it purges them.
      }
      Files.createLink(directory.resolve("" + OpenSegment.firstIndex(segment)), segment);
    } catch (IOException | UnsupportedOperationException e) {
      LOG.debug("{} cannot be used again: {}", segment, e.toString());
    }
  }

  /** Forgets all segments. Those in use are deleted when Ratis purges them. */
  public static void clear(Path logDirectory) throws IOException {
    Lock lock = LOCKS.get(logDirectory.toAbsolutePath());
    lock.lock();
    try {
      DurableFiles.deleteContents(directory(logDirectory));
    } finally {
      lock.unlock();
    }
  }
}
