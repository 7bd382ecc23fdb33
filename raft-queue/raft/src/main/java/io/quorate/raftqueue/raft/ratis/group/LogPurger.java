package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.OpenSegment;
import io.quorate.raftqueue.raft.ratis.storage.SpareSegments;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.thread.Activity;
import io.quorate.raftqueue.thread.PeriodicTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.CachedSegments;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges the log of a replica up to its snapshot, except for the {@link KeptLog} (decision 0075).
 * Followers keep it too, since each may be the leader when the member returns. Nothing about it is
 * stored: each append tells how far all members are. Thread-safe.
 */
final class LogPurger {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);

  /** Without a new snapshot a member may catch up, or the disk fill up. */
  private static final long CHECK_MS = 1_000;

  /** A start reads the whole log. */
  private static final long MAX_BYTES = 16L << 30;

  /** The log also has the messages that were removed since, which a partial copy leaves out. */
  private static final long MAX_BYTES_BESIDE_PARTIAL_COPY = 256 << 20;

  private static final long MIN_USABLE_BYTES = 1L << 30;

  /** Ratis has some 200 bytes on the heap for each entry: this is a twentieth of the heap. */
  private static final long MAX_ENTRIES = Runtime.getRuntime().maxMemory() / 4096;

  private final RatisGroup group;
  private final GroupStateMachine machine;
  private final ScheduledExecutorService background;

  /** Index up to which the log was purged, as far as it was in whole segments. */
  private long purged = RaftLog.INVALID_LOG_INDEX;

  /** The applied index when the log last gave up its memory. */
  private volatile long released = RaftLog.INVALID_LOG_INDEX;

  LogPurger(RatisGroup group, GroupStateMachine machine, ScheduledExecutorService background) {
    this.group = group;
    this.machine = machine;
    this.background = background;
  }

  /** Purges from time to time, until the group closes. */
  void schedule() {
    try {
      background.schedule(
          this::purgeAndSchedule, PeriodicTask.pauseMs(CHECK_MS), TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("group {}: the node is closed", group.id());
    }
  }

  private void purgeAndSchedule() {
    if (!machine.isClosing()) {
      schedule();
      purge();
      releaseMemory();
    }
  }

  /** An idle node keeps no applied entry in memory. */
  private void releaseMemory() {
    if (!group.isStarted() || !Activity.PROCESS.isIdle()) {
      return;
    }
    try {
      RaftServer.Division division = machine.division();
      long applied = division.getInfo().getLastAppliedIndex();
      if (applied != released) {
        long first = released + 1;
        released = applied;
        new CachedSegments(division.getRaftLog()).evict(first, applied, 0);
      }
    } catch (RuntimeException e) {
      if (group.isStarted()) {
        LOG.warn(
            "{}: the log stays in memory: {}", ClusterStatus.Group.name(group.id()), e.toString());
      }
    }
  }

  /** Does not wait for the deletion of the files. */
  synchronized void purge() {
    GroupSnapshot snapshot = machine.getLatestSnapshot();
    if (!group.isStarted() || snapshot == null || snapshot.getIndex() <= purged) {
      return;
    }
    try {
      RaftServer.Division division = machine.division();
      RaftLog log = division.getRaftLog();
      // The log takes at most half of the room, so that it gives way to messages.
      long maxBytes =
          Math.min(
              Math.min(
                  snapshot.bytes(),
                  group.state().isCopiedInPart() ? MAX_BYTES_BESIDE_PARTIAL_COPY : MAX_BYTES),
              group.usableBytes() - MIN_USABLE_BYTES);
      long kept =
          new KeptLog(segments(), log.getNextIndex() - 1)
              .firstIndex(commitIndexes(division), maxBytes, MAX_ENTRIES);
      long index = Math.min(snapshot.getIndex(), kept - 1);
      if (index > purged) {
        log.purge(index);
        purged = index;
      }
    } catch (NoSuchFileException e) {
      LOG.debug("group {}: a segment was closed or purged meanwhile: {}", group.id(), e.toString());
    } catch (IOException | RuntimeException e) {
      if (group.isStarted()) {
        LOG.warn(
            "{}: the log is not purged, trying again: {}",
            ClusterStatus.Group.name(group.id()),
            e.toString());
      }
    }
  }

  /** See {@link io.quorate.raftqueue.raft.RaftGroup#endLogFile}. Waits for the disk. */
  long endFile() {
    try {
      // This comes first, or the next segment could be written over one with applied entries.
      SpareSegments.clear(machine.getStateMachineStorage().logDirectory());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new CachedSegments(machine.division().getRaftLog()).closeOpenSegment();
  }

  /** Deletes the segments up to an index, whoever lacks them. Waits for no segment. */
  synchronized CompletableFuture<Long> purgeUpTo(long index) {
    GroupSnapshot snapshot = machine.getLatestSnapshot();
    if (!group.isStarted() || snapshot == null || snapshot.getIndex() < index) {
      return CompletableFuture.failedFuture(new IOException("no snapshot has entry " + index));
    }
    return new CachedSegments(machine.division().getRaftLog()).purge(index);
  }

  private NavigableMap<Long, Long> segments() throws IOException {
    NavigableMap<Long, Long> segments = new TreeMap<>();
    for (Path file : DurableFiles.list(machine.getStateMachineStorage().logDirectory())) {
      long first = OpenSegment.firstIndex(file);
      if (first != Long.MAX_VALUE) {
        segments.put(first, Files.size(file));
      }
    }
    return segments;
  }

  /**
   * Those of the other members and listeners; on a leader also that of a node that is becoming one.
   */
  private static Collection<Long> commitIndexes(RaftServer.Division division) {
    Map<RaftPeerId, Long> indexes = new HashMap<>();
    division.getGroup().getPeers().forEach(peer -> indexes.put(peer.getId(), KeptLog.UNKNOWN));
    for (CommitInfoProto info : division.getCommitInfos()) {
      indexes.put(RaftPeerId.valueOf(info.getServer().getId()), info.getCommitIndex());
    }
    indexes.remove(division.getId());
    return indexes.values();
  }
}
