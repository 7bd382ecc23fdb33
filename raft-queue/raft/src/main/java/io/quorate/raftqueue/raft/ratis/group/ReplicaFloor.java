package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.Checksums.Position;
import io.quorate.raftqueue.raft.election.Floor;
import io.quorate.raftqueue.raft.election.FoundingVotes;
import io.quorate.raftqueue.raft.ratis.appends.FloorFields;
import io.quorate.raftqueue.raft.ratis.storage.FloorFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Floor} of a running replica, and tells it what happens in Ratis. Each change is
 * on disk before it counts. Thread-safe.
 */
public final class ReplicaFloor {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaFloor.class);
  static final int CHECK_MS = 200;

  private final RatisGroup group;
  private final LogSurvey survey;
  private final FoundingVotes founding = new FoundingVotes();
  private final AtomicBoolean isWatching = new AtomicBoolean();
  private volatile @Nullable FloorFiles files;
  private volatile Floor floor = Floor.NONE;

  /** Whether the replica has had an entry. It is never blank again then, which saves a look. */
  private volatile boolean hasHadEntry;

  ReplicaFloor(RatisGroup group) {
    this.group = group;
    this.survey = new LogSurvey(group, latest -> change(now -> now.afterReports(latest)));
  }

  void load(Path directory) throws IOException {
    FloorFiles stored = new FloorFiles(directory);
    floor = stored.read();
    files = stored;
  }

  public Floor current() {
    return floor;
  }

  boolean isBlank() {
    if (hasHadEntry) {
      return false;
    }
    Position last = ownLast();
    hasHadEntry = !last.equals(Floor.NO_ENTRY);
    return floor.isBlank(last);
  }

  private Position ownLast() {
    return FloorFiles.position(group.lastEntry());
  }

  /** Returns whether the replica may vote for a candidate, which may be the replica itself. */
  boolean admits(TermIndex candidateLast, boolean isPreVote) {
    Position last = FloorFiles.position(candidateLast);
    return isBlank()
        ? founding.admit(last, isPreVote, group.voting().hasVoted())
        : floor.admits(last);
  }

  /** Takes the floor that an append names. Called before its entries are written. */
  public void onAppend(AppendEntriesRequestProto request) throws IOException {
    if (!isBlank() || request.getLeaderTerm() < group.currentTerm()) {
      return;
    }
    Position named = FloorFields.named(request);
    if (named != null && !named.equals(Floor.NO_ENTRY)) {
      LOG.info(
          "{}: the replica is empty, and votes only for nodes that have entry {}",
          ClusterStatus.Group.name(group.id()),
          named.index());
      store(now -> now.raisedTo(named));
    }
  }

  /** Ratis has accepted a leader's snapshot, and is about to install it. */
  void onSnapshot(TermIndex last) throws IOException {
    store(now -> now.raisedTo(FloorFiles.position(last)));
  }

  /** Tells the leader whether a replica that asks for the first entry is blank. */
  public AppendEntriesReplyProto describe(AppendEntriesReplyProto reply) {
    return FloorFields.asksForFirstEntry(reply)
        ? FloorFields.describe(reply, isBlank(), group.voting().hasVoted())
        : reply;
  }

  /** Looks at the log from time to time, until the floor has ended. */
  void watch() {
    if (!floor.equals(Floor.NONE) && !group.isClosed() && isWatching.compareAndSet(false, true)) {
      group.runLater(this::check, CHECK_MS);
    }
  }

  private void check() {
    try {
      Position forced = lastForced();
      change(now -> now.afterForce(forced));
      if (floor.isInDoubt()) {
        survey.ask(floor.formerVoters());
      }
    } catch (IllegalStateException e) {
      LOG.debug("group {}: the log is closed: {}", group.id(), e.toString());
    } finally {
      isWatching.set(false);
      watch();
    }
  }

  /** Returns the last entry that is on disk, and that Ratis compares candidates with. */
  private Position lastForced() {
    RaftLog log = group.machine().division().getRaftLog();
    TermIndex forced = log.getTermIndex(log.getFlushIndex());
    TermIndex last = forced == null ? group.installer().lastEntry() : forced;
    return group.appends().isReplacing() || group.installer().isRestoring()
        ? Floor.NO_ENTRY
        : FloorFiles.position(last);
  }

  private void change(UnaryOperator<Floor> rule) {
    try {
      store(rule);
    } catch (IOException e) {
      group.reportLogFailure(e);
    }
  }

  private synchronized void store(UnaryOperator<Floor> rule) throws IOException {
    Floor next = rule.apply(floor);
    if (next.equals(floor)) {
      return;
    }
    if (group.isClosed()) {
      throw new IOException("the replica of group " + group.id() + " is closed");
    }
    Objects.requireNonNull(files, "the group has started").write(next);
    if (floor.isInDoubt() && !next.isInDoubt()) {
      LOG.info(
          "{}: the replica has all that the others know of its cut entries",
          ClusterStatus.Group.name(group.id()));
    }
    floor = next;
    watch();
  }
}
