package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.api.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Limits the votes of a replica that is getting its copy. Its node may have been a member before,
 * and the copied part of the log can name members that were removed long ago. With its vote, such a
 * member could become leader and overwrite committed entries.
 *
 * <p>So the replica votes, also for itself, only for a candidate that has what was committed when
 * the copy began. Each rightful leader has that. Thread-safe.
 */
final class NewReplicaGuard {

  /** In the directory of the group. Has the term and the index of the needed entry. */
  static final String FILE = "new-replica";

  private final Path file;

  /** The entry that a candidate needs; null if no leader has named one. */
  private volatile @Nullable TermIndex needed;

  private volatile boolean isStored;

  NewReplicaGuard(Path directory) throws IOException {
    file = directory.resolve(FILE);
    isStored = Files.exists(file);
    needed = isStored ? read(file) : null;
  }

  private static TermIndex read(Path file) throws IOException {
    try {
      String[] words = Files.readString(file).trim().split(" ", -1);
      return TermIndex.valueOf(Long.parseLong(words[0]), Long.parseLong(words[1]));
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new IOException("invalid file " + file + ": expected a term and an index", e);
    }
  }

  static void write(Path file, TermIndex needed) throws IOException {
    DurableFiles.write(file, needed.getTerm() + " " + needed.getIndex());
  }

  /**
   * A leader is adding this replica. Called before its entries are written. The committed entry has
   * the leader's term, because a leader changes no members before it has committed an own entry.
   */
  synchronized void onAppendToNewMember(long leaderTerm, long commitIndex) throws IOException {
    TermIndex earlier = needed;
    if (commitIndex >= 0 && (earlier == null || leaderTerm > earlier.getTerm())) {
      TermIndex committed = TermIndex.valueOf(leaderTerm, commitIndex);
      write(file, committed);
      needed = committed;
      isStored = true;
    }
  }

  /** Deletes the file once the replica's own log refuses the same candidates. */
  void endIf(Predicate<TermIndex> isOnDisk) throws IOException {
    if (isStored) {
      synchronized (this) {
        TermIndex least = needed;
        if (least != null && isOnDisk.test(least)) {
          Files.deleteIfExists(file);
          isStored = false;
        }
      }
    }
  }

  boolean admits(TermIndex candidate) {
    TermIndex least = needed;
    return least == null || candidate.compareTo(least) >= 0;
  }
}
