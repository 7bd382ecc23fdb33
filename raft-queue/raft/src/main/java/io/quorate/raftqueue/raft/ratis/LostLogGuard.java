package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.api.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member that started on an empty disk out of elections until it has the log again. It may
 * have acknowledged entries that only one other member still has. With its vote, a member without
 * these entries could become leader and overwrite them. Thread-safe.
 */
final class LostLogGuard {

  /** In the directory of the group. Has the index that the log must reach. */
  static final String FILE = "lost-log";

  private static final Logger LOG = LoggerFactory.getLogger(LostLogGuard.class);
  private static final long NONE = -1;

  /** The first leader writes the members there. No client waits for this entry. */
  private static final long FIRST_ENTRY = 0;

  private final Path file;
  private final LongSupplier lastIndex;
  private long term = -1;
  private long target;

  /** Whether a majority was as empty as this replica: the group is new, and nothing is lost. */
  private boolean isFounder;

  /** Whether a candidate had entries while this replica was empty: the group is not new. */
  private boolean hasSeenLog;

  /**
   * @param lastIndex supplies the index of the last entry on disk; -1 for an empty replica
   */
  LostLogGuard(Path directory, LongSupplier lastIndex) throws IOException {
    this.file = directory.resolve(FILE);
    this.lastIndex = lastIndex;
    try {
      this.target = Files.exists(file) ? Long.parseLong(Files.readString(file).trim()) : NONE;
    } catch (NumberFormatException e) {
      throw new IOException("invalid file " + file + ": expected an index", e);
    }
  }

  /**
   * A leader that counts this replica as a member has sent an append. Called before the entries are
   * written.
   *
   * @param leaderIndex the last index that the leader has named
   */
  synchronized void onAppend(long leaderTerm, long leaderIndex) throws IOException {
    if (leaderTerm > term) {
      // The leader that set the target may have been replaced long before, without knowing it.
      if ((mayHaveLostLog() || target != NONE) && leaderIndex > Math.max(FIRST_ENTRY, target)) {
        LOG.info(
            "{}: the replica is empty, and votes when it has entry {}",
            file.getParent(),
            leaderIndex);
        DurableFiles.write(file, Long.toString(leaderIndex));
        target = leaderIndex;
      } else if (leaderIndex >= 0) {
        // Each leader has all committed entries, and may never have the others.
        target = Math.min(target, leaderIndex);
      }
      term = leaderTerm;
    }
    if (target != NONE && lastIndex.getAsLong() >= target) {
      Files.deleteIfExists(file);
      target = NONE;
    }
  }

  synchronized boolean lacksLog() {
    return lastIndex.getAsLong() < target;
  }

  private boolean mayHaveLostLog() {
    return !isFounder && lastIndex.getAsLong() < 0;
  }

  /**
   * Returns whether this replica may answer a candidate, or be the candidate itself.
   *
   * @param candidateIndex of the last entry of the candidate; -1 if it has none
   * @param hasVoted whether this disk has a vote. A founder that restarts before it gets the first
   *     entry has one, and an emptied member has none
   */
  synchronized boolean admitElection(
      long candidateIndex, boolean isPreVote, BooleanSupplier hasVoted) {
    hasSeenLog |=
        mayHaveLostLog() && candidateIndex > (hasVoted.getAsBoolean() ? FIRST_ENTRY : NONE);
    // Also against an empty candidate: two emptied members would found the group anew.
    if (lacksLog() || (mayHaveLostLog() && hasSeenLog)) {
      return false;
    }
    // An empty candidate gets past the pre-vote only if a majority is empty.
    isFounder |= candidateIndex < 0 && !isPreVote;
    return true;
  }
}
