package io.quorate.raftqueue.raft.ratis.appends;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * What must hold for a replica's log after each append, truncation and installed snapshot. A check
 * reads only what the change has touched, so the checks are always on. A replica that fails one
 * stops before it acknowledges anything. {@link AppendTurns} checks that replies follow the force.
 */
public final class LogInvariants {
  private LogInvariants() {}

  /** Returns how the log contradicts a snapshot, or null. */
  public static @Nullable String findSnapshotConflict(RaftLog log, TermIndex snapshot) {
    TermIndex last = log.getLastEntryTermIndex();
    if (last == null || snapshot.getIndex() < 0) {
      return null;
    }
    TermIndex same = log.getTermIndex(snapshot.getIndex());
    if (same != null && !same.equals(snapshot)) {
      return "the log differs from the snapshot: expected entry " + snapshot + ", got " + same;
    }
    return last.getIndex() < snapshot.getIndex() || last.getTerm() < snapshot.getTerm()
        ? "the log ends before the snapshot: expected at least entry " + snapshot + ", got " + last
        : null;
  }

  /**
   * Returns how the members differ from the last ones in the log, or null.
   *
   * @param changedIndex the first entry that may have changed since the last check
   */
  public static @Nullable String findWrongMembers(
      RaftLog log, RaftConfiguration members, long changedIndex) {
    List<Long> logged = configurationsFrom(log, changedIndex);
    long used = members.getLogEntryIndex();
    if (logged.isEmpty()) {
      return used < changedIndex
          ? null
          : "wrong members: expected those of an entry before " + changedIndex + ", got " + members;
    }
    long last = logged.get(logged.size() - 1);
    return used == last
        ? null
        : "wrong members: expected those of entry " + last + ", got " + members;
  }

  /** Returns the indexes of the entries that name members, from an index on. */
  public static List<Long> configurationsFrom(RaftLog log, long firstIndex) {
    List<Long> indexes = new ArrayList<>();
    if (firstIndex < log.getNextIndex()) {
      for (LogEntryHeader entry : log.getEntries(firstIndex, log.getNextIndex())) {
        if (entry.getLogEntryBodyCase() == LogEntryBodyCase.CONFIGURATIONENTRY) {
          indexes.add(entry.getIndex());
        }
      }
    }
    return indexes;
  }
}
