package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.Checksums.Position;
import io.quorate.raftqueue.raft.ReplicaSummary;
import io.quorate.raftqueue.raft.election.Floor;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.group.RatisProperties;
import io.quorate.raftqueue.raft.ratis.legacy.LostLogFile;
import io.quorate.raftqueue.raft.ratis.storage.CopiedSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.FloorFiles;
import io.quorate.raftqueue.raft.ratis.storage.OpenSegment;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.storage.SpareSegments;
import io.quorate.raftqueue.raft.ratis.storage.StaleSegments;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;

/** The files of a replica that is not started. Not thread-safe. */
final class ReplicaFiles {

  /** Prefix of the directory that has the vote of a replica while that replica is being moved. */
  static final String SUCCESSOR_PREFIX = "vote-";

  private final Path directory;
  private final Path log;
  private final FloorFiles floors;

  private TermIndex last = TermIndex.INITIAL_VALUE;
  private @Nullable LogEntryProto members;

  /**
   * @param directory of the group
   */
  ReplicaFiles(Path directory) {
    this.directory = directory;
    this.log = directory.resolve("current");
    this.floors = new FloorFiles(directory);
  }

  /** Removes what a crash has left in the log. Call before anything reads it. */
  void repair() throws IOException {
    new VoteFiles(log).restore();
    LostLogFile.migrate(floors, log);
    OpenSegment.cut(log);
    SpareSegments.clear(log);
    restoreSnapshotDirectory();
    requireLogDirectory();
    for (TermIndex snapshot : snapshots()) {
      StaleSegments.remove(log, snapshot);
    }
    OpenSegment.reportIfMissing(log, newestSnapshot());
  }

  /** Ratis would take the replica for a new one and delete its snapshot, maybe the only copy. */
  private void requireLogDirectory() throws IOException {
    if (DurableFiles.list(log).isEmpty() && !snapshots().isEmpty()) {
      throw new IOException(
          "log entries missing in "
              + directory
              + ": expected a log and a vote beside the snapshot, got none. Move this directory"
              + " away to restore the replica from the other nodes");
    }
  }

  private TermIndex newestSnapshot() throws IOException {
    return snapshots().stream().max(Comparator.naturalOrder()).orElse(TermIndex.INITIAL_VALUE);
  }

  /** Ratis installs a snapshot with two renames, and a crash between them leaves no snapshot. */
  private void restoreSnapshotDirectory() throws IOException {
    List<Path> paths = new ArrayList<>(DurableFiles.list(directory));
    Collections.reverse(paths); // the names end with the time
    for (Path path : paths) {
      if (!path.getFileName().toString().startsWith("sm.tmp")) {
        continue;
      }
      if (Files.exists(directory.resolve("sm"))) {
        DurableFiles.delete(path);
      } else {
        Files.move(path, directory.resolve("sm"), StandardCopyOption.ATOMIC_MOVE);
      }
    }
  }

  /**
   * Lets the replica vote for each candidate that has an entry, because the members that had more
   * are gone.
   */
  void setFloor(Position needed) throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    new VoteFiles(log).restore();
    LostLogFile.migrate(floors, log);
    floors.write(Floor.afterRecovery(needed));
    deleteFetched();
    DurableFiles.forceDirectory(directory);
  }

  /** New messages may get the positions that the lost entries had given to others. */
  private void deleteFetched() throws IOException {
    DurableFiles.delete(new CopiedSnapshot(directory).lasting());
  }

  boolean exist() throws IOException {
    return Files.isDirectory(directory) // first, since a start asks for each possible shard
        && (DurableFiles.list(log).stream()
                .anyMatch(file -> OpenSegment.firstIndex(file) != Long.MAX_VALUE)
            || !DurableFiles.list(directory.resolve("sm")).isEmpty());
  }

  /** Reads the end of the log and the members. Reads the whole log. */
  ReplicaSummary read() throws IOException {
    repair();
    last = newestSnapshot();
    Path file = log.resolve(VoteFiles.MEMBERS);
    members = Files.exists(file) ? LogEntryProto.parseFrom(Files.readAllBytes(file)) : null;
    for (LogSegmentPath segment : segments()) {
      LogSegment.readSegmentFile(
          segment.getPath().toFile(),
          segment.getStartEnd(),
          SizeInBytes.valueOf(
              RatisProperties.MAX_ENTRY_BYTES + RatisProperties.ENTRY_OVERHEAD_BYTES),
          CorruptionPolicy.EXCEPTION,
          null,
          this::readEntry);
    }
    return summarize(
        members == null
            ? RaftConfigurationProto.getDefaultInstance()
            : members.getConfigurationEntry(),
        floors.read());
  }

  /** As {@link #read}, for a replica that runs. It reads no log. */
  ReplicaSummary summarize(RatisGroup running) throws IOException {
    last = running.lastEntry();
    return summarize(
        running.members().areKnown()
            ? LogProtoUtils.toLogEntryProto(running.machine().division().getRaftConf(), null, 0)
                .getConfigurationEntry()
            : RaftConfigurationProto.getDefaultInstance(),
        running.floor().current());
  }

  private ReplicaSummary summarize(RaftConfigurationProto current, Floor floor) throws IOException {
    return new ReplicaSummary(
        last.getTerm(),
        last.getIndex(),
        Stream.of(current.getPeersList(), current.getOldPeersList())
            .filter(peers -> !peers.isEmpty())
            .map(PeerIds::nodes)
            .toList(),
        PeerIds.nodes(current.getListenersList()),
        segments().stream()
            .mapToLong(segment -> segment.getPath().toFile().lastModified())
            .max()
            .orElse(0),
        floor.isPartial(FloorFiles.position(last)),
        floor.isInDoubt());
  }

  private List<LogSegmentPath> segments() throws IOException {
    return DurableFiles.list(log).stream()
        .map(LogSegmentPath::matchLogSegment)
        .filter(Objects::nonNull)
        .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
        .toList();
  }

  /** Returns the last entry of each snapshot. */
  private List<TermIndex> snapshots() throws IOException {
    List<TermIndex> found = new ArrayList<>();
    for (Path file : DurableFiles.list(directory.resolve("sm"))) {
      Matcher name =
          SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(file.getFileName().toString());
      if (name.matches()
          && Files.exists(MD5FileUtil.getDigestFileForFile(file.toFile()).toPath())) {
        TermIndex end =
            TermIndex.valueOf(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)));
        found.add(end);
      }
    }
    return found;
  }

  private void readEntry(LogEntryProto entry) {
    TermIndex end = TermIndex.valueOf(entry);
    last = end.compareTo(last) > 0 ? end : last;
    if (entry.hasConfigurationEntry()
        && (members == null || entry.getIndex() >= members.getIndex())) {
      members = entry;
    }
  }

  /**
   * Makes a node the only member. Ratis takes the members with the highest index, from the log or
   * from this file; so the file gets the index after the last entry. The leader then writes the
   * same members to the log at this index. Atomic.
   */
  void setOnlyMember(ReplicaSummary replica, RaftPeer self) throws IOException {
    LogEntryProto entry =
        LogEntryProto.newBuilder()
            .setTerm(replica.term())
            .setIndex(replica.index() + 1)
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder().addPeers(self.getRaftPeerProto()))
            .build();
    deleteFetched();
    VoteFiles.skipTerms(log); // so that no replica of the former group has a later log
    VoteFiles.writeMembers(log, entry);
  }

  /**
   * Moves the replica to another directory, where Ratis does not find it. The vote stays: if this
   * node becomes a member again, it must not vote twice in a term.
   */
  void moveTo(Path target) throws IOException {
    Path parent = Objects.requireNonNull(directory.getParent());
    Path successor = directory.resolveSibling(SUCCESSOR_PREFIX + directory.getFileName());
    DurableFiles.delete(target);
    DurableFiles.delete(successor);
    new VoteFiles(log).restore();
    if (Files.exists(log.resolve(VoteFiles.VOTE))) {
      Path nextLog = Files.createDirectories(successor.resolve(log.getFileName()));
      Files.copy(log.resolve(VoteFiles.VOTE), nextLog.resolve(VoteFiles.VOTE));
      DurableFiles.forceTree(successor);
      DurableFiles.forceDirectory(parent);
    }
    Files.move(directory, target, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(parent);
    finishMoves(parent);
  }

  /**
   * Gives each replica that was moved away the directory with its vote. If a crash came before the
   * move, the replica still has its own. Call before any replica starts.
   *
   * @param parent has the directories of all groups
   */
  static void finishMoves(Path parent) throws IOException {
    for (Path successor : DurableFiles.list(parent)) {
      String name = successor.getFileName().toString();
      if (name.startsWith(SUCCESSOR_PREFIX)) {
        Path directory = parent.resolve(name.substring(SUCCESSOR_PREFIX.length()));
        if (Files.exists(directory)) {
          DurableFiles.delete(successor);
        } else {
          Files.move(successor, directory, StandardCopyOption.ATOMIC_MOVE);
        }
        DurableFiles.forceDirectory(parent);
      }
    }
  }
}
