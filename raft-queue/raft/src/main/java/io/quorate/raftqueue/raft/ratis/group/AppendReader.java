package io.quorate.raftqueue.raft.ratis.group;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the entries for the appends to one follower, and remembers the entry that it cannot read.
 * Ratis's own code builds no further append after one failed read (docs/contributing/ratis.md).
 * {@link #read} is for one thread at a time; the other methods are thread-safe.
 */
final class AppendReader {
  private static final Logger LOG = LoggerFactory.getLogger(AppendReader.class);

  /** A read can also fail because of a purge, or for lack of file handles. */
  private static final int ATTEMPTS = 3;

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_BYTES =
      RatisProperties.MAX_ENTRY_BYTES + RatisProperties.ENTRY_OVERHEAD_BYTES;

  private record Failure(long index, int count, long nanos) {}

  private final String name;
  private final RaftLog log;
  private volatile @Nullable Failure failure;

  AppendReader(String name, RaftLog log) {
    this.name = name;
    this.log = log;
  }

  /**
   * Returns the entries for one append. They end before the first that cannot be read.
   *
   * @param last see {@link Followers#lastSendable}
   * @param members those for which {@code last} holds. The entries end before later members, which
   *     Ratis logs a moment before it uses them
   * @param hasTime whether a further entry may be read
   */
  List<LogEntryProto> read(
      long first, long last, RaftConfiguration members, BooleanSupplier hasTime) {
    List<LogEntryProto> entries = new ArrayList<>();
    long end = Math.min(log.getNextIndex(), first + RatisProperties.MAX_ENTRIES_PER_APPEND);
    long bytes = 0;
    for (long index = first; index < end && index <= last && hasTime.getAsBoolean(); index++) {
      LogEntryProto entry = readEntry(index);
      if (entry == null
          || (entry.hasConfigurationEntry() && index > members.getLogEntryIndex())
          || (index > first && bytes + entry.getSerializedSize() > MAX_BYTES)) {
        break;
      }
      entries.add(entry);
      bytes += entry.getSerializedSize();
    }
    return entries;
  }

  private @Nullable LogEntryProto readEntry(long index) {
    Failure earlier = failureAt(index);
    try {
      LogEntryProto entry = log.get(index);
      if (earlier != null) {
        failure = null;
      }
      return entry;
    } catch (RaftLogIOException e) {
      int count = earlier == null ? 1 : earlier.count + 1;
      failure = new Failure(index, count, System.nanoTime());
      if (count == ATTEMPTS) {
        LOG.warn(
            "{}: cannot read entry {} of the log, so the follower gets a snapshot. Check the disk: {}",
            name,
            index,
            String.valueOf(e.getCause() == null ? e : e.getCause()));
      }
      return null;
    }
  }

  private @Nullable Failure failureAt(long index) {
    Failure last = failure;
    return last != null && last.index == index ? last : null;
  }

  /** Returns false for a while after each failure to read an entry. */
  boolean mayRead(long index) {
    Failure last = failureAt(index);
    return last == null || System.nanoTime() - last.nanos > RETRY_NANOS;
  }

  /** Returns whether an entry has failed so often that a snapshot is to replace it. */
  boolean isUnreadable(long index) {
    Failure last = failureAt(index);
    return last != null && last.count >= ATTEMPTS;
  }
}
