package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the log segments that do not fit a snapshot, before a replica starts. A crash during the
 * installation of a snapshot leaves segments that end before it. Data from below level 3 can also
 * have entries that were never committed. Each step can be repeated after a crash.
 */
public final class StaleSegments {
  private static final Logger LOG = LoggerFactory.getLogger(StaleSegments.class);

  private StaleSegments() {}

  /**
   * @param snapshot the last entry of a stored snapshot
   */
  public static void remove(Path logDirectory, TermIndex snapshot) throws IOException {
    NavigableMap<Long, Path> segments = new TreeMap<>();
    for (Path file : DurableFiles.list(logDirectory)) {
      if (LogSegmentPath.matchLogSegment(file) != null) {
        segments.put(OpenSegment.firstIndex(file), file);
      }
    }
    List<Path> head = List.copyOf(segments.headMap(snapshot.getIndex(), true).values());
    List<Path> tail =
        List.copyOf(segments.tailMap(snapshot.getIndex(), false).descendingMap().values());
    Path last = head.isEmpty() ? null : head.get(head.size() - 1);
    long end = last == null ? snapshot.getIndex() : OpenSegment.lastIndex(last);
    long term = last == null ? -1 : OpenSegment.term(last);
    boolean conflicts = end >= snapshot.getIndex() && term >= 0 && term != snapshot.getTerm();

    // What a leader has sent after the snapshot begins a segment, and must stay.
    Path following = segments.get(snapshot.getIndex() + 1);
    if (following == null ? conflicts : isOlder(following, snapshot)) {
      for (Path file : tail) {
        discard(logDirectory, file, snapshot);
      }
    }
    int covered = conflicts || end < snapshot.getIndex() ? head.size() : countBeforeGap(head);
    for (Path file : head.subList(0, covered)) {
      if (conflicts && file.equals(last)) {
        discard(logDirectory, file, snapshot);
      } else {
        LOG.info("{} is purged, since the snapshot {} replaces it", file, snapshot);
        delete(logDirectory, file);
      }
    }
  }

  private static boolean isOlder(Path segment, TermIndex snapshot) throws IOException {
    long term = OpenSegment.term(segment);
    return term >= 0 && term < snapshot.getTerm();
  }

  /** An installed snapshot makes Ratis drop a purge that waits, whose files then stay behind. */
  private static int countBeforeGap(List<Path> segments) throws IOException {
    for (int i = segments.size() - 1; i > 0; i--) {
      if (OpenSegment.lastIndex(segments.get(i - 1)) + 1
          < OpenSegment.firstIndex(segments.get(i))) {
        return i;
      }
    }
    return 0;
  }

  private static void discard(Path logDirectory, Path file, TermIndex snapshot) throws IOException {
    Path copy = DiscardedLog.keep(logDirectory, file);
    LOG.warn(
        "{} has uncommitted entries that contradict the snapshot {}, and is moved to {}",
        file,
        snapshot,
        copy);
    delete(logDirectory, file);
  }

  private static void delete(Path logDirectory, Path file) throws IOException {
    Files.delete(file);
    DurableFiles.forceDirectory(logDirectory);
  }
}
