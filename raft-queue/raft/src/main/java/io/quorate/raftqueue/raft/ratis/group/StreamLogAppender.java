package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.appends.FloorFields;
import io.quorate.raftqueue.raft.ratis.appends.FollowerProgress;
import io.quorate.raftqueue.raft.ratis.appends.FollowerProgress.PendingAppend;
import io.quorate.raftqueue.raft.ratis.appends.HeldEntries;
import io.quorate.raftqueue.raft.ratis.appends.SideHeartbeats;
import io.quorate.raftqueue.raft.ratis.internals.KeptSignal;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.lease.FollowerLease;
import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PacedTask;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the log to one follower over a {@link LeaderStream}. The appender's thread sends
 * appends, except for a small entry, which its proposer sends. The stream's thread handles the
 * replies. Several appends may be in flight. When the stream breaks, unacknowledged entries are
 * sent again on the next stream.
 *
 * <p>{@link FollowerProgress} decides how many appends a follower gets while it is probed and while
 * it replicates, and {@link Acknowledgements} counts what it has. {@link SnapshotSender} serves a
 * follower that needs a snapshot.
 */
public final class StreamLogAppender extends LogAppenderBase
    implements LeaderStream.Listener, SideHeartbeats.Appender {

  private static final Logger LOG = LoggerFactory.getLogger(StreamLogAppender.class);

  /** Checks the streams of all appenders, whose own threads may block on the network. */
  private static final ScheduledExecutorService STREAM_CHECKER =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-stream-watch"));

  private static final int STREAM_CHECK_MS = 500;
  private static final int IDLE_CHECK_MS = 4_000;

  /** The replies of other followers do not wake an appender that {@link #waitsForVoters}. */
  private static final int VOTERS_CHECK_MS = 10;

  /**
   * A proposer sends its entry itself if it has at most this size, and as much is unacknowledged.
   * Both fit into the smallest send buffer of a socket, so the proposer never waits.
   */
  private static final int MAX_DIRECT_BYTES = 8 << 10;

  /** For an append to a follower that answers heartbeats: the largest one at about 1 Mbit/s. */
  private static final long MAX_APPEND_NANOS = TimeUnit.SECONDS.toNanos(150);

  private final FollowerConnector connector;
  private final AppendReader reader;
  private final RatisGroup group;
  private final SideHeartbeats sideHeartbeats;
  private final FollowerPromises promises;
  private final SnapshotSender snapshots;
  private final Acknowledgements acknowledgements;
  private final RatisConfig config;
  private final KeptSignal signal = new KeptSignal();
  private final FollowerProgress progress;
  private final HeldEntries held = new HeldEntries();
  private final int node;

  /** Guards changes of the stream and of the follower's next index. */
  private final Object lock = new Object();

  /** Held while a request is built and written. */
  private final ReentrantLock sending = new ReentrantLock();

  private volatile @Nullable LeaderStream stream;

  /** Belongs to the current stream. */
  private volatile FloorGrant grant;

  /** Holds for the first stream, which may open after a faster founder has completed a majority. */
  private boolean wasFounding;

  private volatile boolean lostEntriesLogged;

  StreamLogAppender(
      RaftServer.Division division,
      LeaderState leader,
      FollowerInfo follower,
      FollowerLease lease,
      RatisConfig config,
      PeerAddresses addresses,
      RatisGroup group) {
    super(division, leader, follower);
    this.group = group;
    this.sideHeartbeats = new SideHeartbeats(this, config.limits().electionTimeoutMinMs() / 4);
    this.connector = new FollowerConnector(toString(), follower.getId(), addresses, config);
    this.reader = new AppendReader(toString(), division.getRaftLog());
    this.promises = new FollowerPromises(group, lease, config);
    this.node = Objects.requireNonNull(PeerIds.nodeOf(follower.getId()));
    this.snapshots = new SnapshotSender(this, group, reader, config);
    this.acknowledgements = new Acknowledgements(this, group);
    this.wasFounding = FloorGrant.isFounding(division.getRaftLog());
    this.grant = new FloorGrant(group, division, follower.getId(), false);
    this.progress = new FollowerProgress(config.limits().appendBytesInFlight());
    this.config = config;
  }

  int node() {
    return node;
  }

  SnapshotSender snapshots() {
    return snapshots;
  }

  Acknowledgements acknowledgements() {
    return acknowledgements;
  }

  RaftRpcRequestProto header() {
    return group.header(getServer().getId(), getFollowerId());
  }

  // ---- the appender's own thread

  @Override
  public void run() throws InterruptedException, IOException {
    PacedTask check =
        PacedTask.schedule(
            STREAM_CHECKER,
            STREAM_CHECK_MS,
            IDLE_CHECK_MS,
            "check of an append stream",
            this::closeStalledStream);
    try {
      while (isRunning()) {
        try {
          LeaderStream current = connect();
          if (current != null && shouldSendNow()) {
            send(current);
          }
        } catch (RuntimeException e) {
          // Ratis would replace this appender, and never again add a member while its follower is
          // dead.
          LOG.warn("{}: failed to send, trying again: {}", this, e.toString());
          disconnect(stream);
        }
        getLeaderState().checkHealth(getFollower());
        signal.await(waitMs(), TimeUnit.MILLISECONDS);
      }
    } finally {
      check.cancel();
      disconnect(stream);
    }
  }

  /**
   * Closes the stream if it makes no progress. A frozen follower or a network partition would
   * otherwise block the appender's thread until TCP detects the failure.
   */
  private void closeStalledStream() {
    LeaderStream current = stream;
    if (current == null) {
      return;
    }
    if (progress.pendingBytes() >= SideHeartbeats.LARGE_BYTES) {
      sideHeartbeats.activate();
    }
    long waitedNanos = Math.max(current.stalledNanos(), progress.oldestAgeNanos(System.nanoTime()));
    long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(group.election().requestTimeoutMs());
    if (Math.min(waitedNanos, sideHeartbeats.silentNanos()) > timeoutNanos
        || waitedNanos > MAX_APPEND_NANOS) {
      connector.logFailure(
          new IOException("no reply within " + TimeUnit.NANOSECONDS.toMillis(waitedNanos) + " ms"));
      disconnect(current);
    }
  }

  /** Returns the stream. Opens it if necessary; returns null if that fails or must wait. */
  private @Nullable LeaderStream connect() {
    LeaderStream current = stream;
    if (current != null) {
      if (!isProbing()) {
        connector.onWorking();
      }
      return current;
    }
    current = connector.connect(this);
    synchronized (lock) {
      boolean isFounding = wasFounding || FloorGrant.isFounding(getRaftLog());
      grant = new FloorGrant(group, getServer(), getFollowerId(), isFounding);
      wasFounding = false;
      progress.probe();
      stream = current;
    }
    return current;
  }

  @Override
  public LeaderStream openStream(String name, LeaderStream.Listener listener) throws IOException {
    return connector.open(name, listener);
  }

  private void send(LeaderStream current) throws IOException, InterruptedException {
    sending.lock();
    try {
      GroupSnapshot snapshot = (GroupSnapshot) shouldInstallSnapshot();
      if (snapshot == null) {
        snapshots.onNoneToSend();
        sendAppend(current, progress.isFull() || !isNextInLog());
      } else {
        snapshots.send(current, snapshot);
      }
    } catch (IOException e) {
      disconnect(current);
      if (isRunning()) {
        connector.logFailure(e);
      }
    } finally {
      sending.unlock();
    }
  }

  /** Sends the entry that the current thread is proposing, if the follower lacks only that one. */
  private void sendProposed() {
    LeaderStream current = stream;
    if (current == null || !sending.tryLock()) {
      return;
    }
    try {
      long unsent = getRaftLog().getNextIndex() - getFollower().getNextIndex();
      if (!hold(unsent)
          && unsent == 1
          && takesMore()
          && !group.isSittingOut()
          && progress.pendingBytes() <= MAX_DIRECT_BYTES) {
        sendAppend(current, false);
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("{}: failed to send: {}", this, e.toString());
      disconnect(current);
    } finally {
      sending.unlock();
    }
  }

  private boolean takesMore() {
    return stream != null
        && progress.state() == FollowerProgress.State.REPLICATE
        && !progress.isFull();
  }

  private boolean isProbing() {
    return progress.state() == FollowerProgress.State.PROBE;
  }

  /** See {@link HeldEntries#hold}. */
  private boolean hold(long unsent) {
    long now = System.nanoTime();
    if (spareNanos(now) <= 0 || !held.hold(unsent, now)) {
      held.release();
      return false;
    }
    if (unsent == 1) {
      signal.signal(); // the appender's thread watches the time from now on
    }
    return true;
  }

  /** Clients read the catalog and streams at followers, and wait for the target of a transfer. */
  private long spareNanos(long nowNanos) {
    return !group.hasShortPath()
            || group.handoff().isTransferring()
            || acknowledgements.announcedCommit()
                >= Math.max(0, getFollower().getNextIndex() - HeldEntries.MAX_ENTRIES)
        ? 0
        : group.followers().spareNanos(this, getServer().getRaftConf(), nowNanos);
  }

  /** Returns for how long this follower makes another one needless. Any thread. */
  long standsInNanos(StreamLogAppender spare, long nowNanos) {
    return takesMore()
            && getFollower().getNextIndex()
                >= spare.getFollower().getNextIndex() + Math.max(1, spare.held.count())
        ? held.patienceNanos(spare.held) - progress.oldestAgeNanos(nowNanos)
        : 0;
  }

  /** Returns the time until the next look at the held entries; at most 0 if none may wait. */
  private long holdNanos() {
    if (held.count() == 0) {
      return 0;
    }
    long now = System.nanoTime();
    long nanos = Math.min(held.leftNanos(now), spareNanos(now));
    if (nanos <= 0) {
      held.release();
    }
    return nanos;
  }

  void sendAppend(LeaderStream current, boolean heartbeat) throws IOException {
    AppendEntriesRequestProto request;
    FloorGrant ofStream;
    synchronized (lock) {
      if (stream != current) {
        return;
      }
      ofStream = grant;
      request = newAppend(promises.beginCall(), heartbeat || mustStayEmpty());
      if (request == null) {
        return;
      }
      request = limitCommitIndex(request);
      int entries = request.getEntriesCount();
      long first = entries > 0 ? request.getEntries(0).getIndex() : -1;
      progress.add(
          request.getServerRequest().getCallId(),
          new PendingAppend(first, request.getSerializedSize(), System.nanoTime()));
      if (entries > 0) {
        // A reply may have raised it further meanwhile, with what the follower has committed.
        getFollower().updateNextIndex(request.getEntries(entries - 1).getIndex() + 1);
        held.onSent(System.nanoTime());
      }
      resetHeartbeatTrigger();
    }
    if (progress.pendingBytes() >= SideHeartbeats.LARGE_BYTES) {
      sideHeartbeats.prepare();
    }
    AppendEntriesRequestProto.Builder completed =
        ofStream.complete(promises.complete(request, isLevel()));
    if (request.getEntriesCount() > 0) {
      // Followers apply in the batches of the leader's updater, and not for each entry.
      completed.setLeaderCommit(
          Math.min(request.getLeaderCommit(), group.machine().updaterIndex()));
    }
    current.send(completed.build());
    getFollower().updateLastRpcSendTime(request.getEntriesCount() == 0);
  }

  /** Returns null if there is nothing to send now. */
  private @Nullable AppendEntriesRequestProto newAppend(long call, boolean heartbeat)
      throws IOException {
    long waitMs = getHeartbeatWaitTimeMs();
    if (heartbeat || waitMs <= 0) {
      return newAppendEntriesRequest(call, true);
    }
    long next = getFollower().getNextIndex();
    TermIndex previous = getPrevious(next);
    if (previous == null && next > 0 && next != getFollower().getSnapshotIndex() + 1) {
      return null; // purged meanwhile
    }
    RaftConfiguration members = getServer().getRaftConf();
    List<LogEntryProto> entries =
        reader.read(
            next, lastSendable(members), members, () -> getHeartbeatWaitTimeMs() > waitMs / 2);
    return entries.isEmpty()
        ? null
        : getLeaderState().newAppendEntriesRequestProto(getFollower(), entries, previous, call);
  }

  private long lastSendable(RaftConfiguration members) {
    return group.followers().lastSendable(getFollowerId(), members, getRaftLog());
  }

  private boolean waitsForVoters() {
    return getFollower().getNextIndex() > lastSendable(getServer().getRaftConf());
  }

  private boolean isLevel() {
    return getFollower().getCommitIndex() >= getRaftLog().getNextIndex() - 1;
  }

  /**
   * Limits the commit index of an append without a previous entry to the entries that it contains
   * (decision 0028).
   *
   * <p>A follower may commit only entries that are the same in the leader's log. Ratis allows one
   * entry too many at the beginning of the log: a heartbeat would commit the follower's first
   * entry, which may be from a leader that never had a majority. That entry could not be replaced
   * then.
   */
  public static AppendEntriesRequestProto limitCommitIndex(AppendEntriesRequestProto request) {
    long lastIndex = request.getEntriesCount() - 1L;
    return request.hasPreviousLog() || request.getLeaderCommit() <= lastIndex
        ? request
        : request.toBuilder().setLeaderCommit(lastIndex).build();
  }

  /** See {@link FloorGrant#isNaming}. */
  boolean isNamingFloor() {
    return grant.isNaming();
  }

  /**
   * Returns the snapshot to send, or null. A snapshot is sent only to a follower that has replied
   * recently (decision 0008): during a transfer no heartbeats are sent.
   */
  @Override
  public @Nullable SnapshotInfo shouldInstallSnapshot() {
    long silentMs = getFollower().getLastRpcResponseTime().elapsedTimeMs();
    if (!grant.mayFill() || silentMs > 2L * config.limits().electionTimeoutMaxMs()) {
      return null;
    }
    long next = getFollower().getNextIndex();
    return reader.isUnreadable(next) ? snapshots.latestWith(next) : super.shouldInstallSnapshot();
  }

  /** Returns whether a heartbeat is due or entries can be sent. */
  private boolean shouldSendNow() {
    return !group.isSittingOut()
        && (getHeartbeatWaitTimeMs() <= 0
            || (holdNanos() <= 0
                && hasAppendEntries()
                && !progress.isFull()
                && isNextInLog()
                && !waitsForVoters()
                && !snapshots.isWaiting()));
  }

  /**
   * Returns whether the log can give the entry that the follower needs next. Otherwise the follower
   * may need a snapshot, which it gets after its reply to a heartbeat.
   */
  private boolean isNextInLog() {
    long first = getRaftLog().getStartIndex();
    long next = getFollower().getNextIndex();
    // An append also names the entry before its first one.
    return first >= 0
        && !mustStayEmpty()
        && reader.mayRead(next)
        && (next > first || (next == first && (next == 0 || getPrevious(next) != null)));
  }

  private boolean mustStayEmpty() {
    return getFollower().getNextIndex() == 0 && !grant.mayFill();
  }

  /**
   * Returns whether the follower receives a snapshot, or has received one and not yet caught up
   * with the log since then. Any thread.
   */
  boolean isCatchingUp() {
    return snapshots.needsLog() && stream != null && isRunning();
  }

  private long waitMs() {
    if (group.isSittingOut()) {
      return config.limits().electionTimeoutMinMs() / 2;
    }
    if (stream == null) {
      return connector.waitMs();
    }
    long holdNanos = holdNanos();
    long holdMs = holdNanos > 0 ? TimeUnit.NANOSECONDS.toMillis(holdNanos) + 1 : Long.MAX_VALUE;
    if (waitsForVoters()) {
      holdMs = VOTERS_CHECK_MS;
    }
    return shouldSendNow() ? 0 : Math.max(1, Math.min(holdMs, getHeartbeatWaitTimeMs()));
  }

  // ---- heartbeats beside a large append: their own threads

  @Override
  public boolean isHeartbeatOverdue() {
    return !group.isSittingOut()
        && progress.pendingBytes() >= SideHeartbeats.LARGE_BYTES
        && getFollower().getLastRpcResponseTime().elapsedTimeMs()
            >= config.limits().electionTimeoutMinMs() / 4;
  }

  /**
   * The heartbeat overtakes entries, so it commits nothing. It names the leader's last entry, so
   * that the follower knows how far it is behind.
   */
  @Override
  public void sendSideHeartbeat(LeaderStream side) throws IOException {
    long call = promises.beginCall();
    AppendEntriesRequestProto heartbeat =
        getLeaderState()
            .newAppendEntriesRequestProto(
                getFollower(), List.of(), getRaftLog().getLastEntryTermIndex(), call);
    side.send(
        promises.complete(heartbeat, false).setLeaderCommit(RaftLog.INVALID_LOG_INDEX).build());
  }

  @Override
  public void onSideReply(LeaderStream side, AppendEntriesReplyProto reply) {
    if (disconnectIfOtherNode(side, reply.getServerReply())) {
      return;
    }
    getFollower().updateLastRpcResponseTime();
    if (!FloorFields.isFromBlank(reply)) {
      promises.onReply(reply);
    }
    if (reply.getResult() == AppendResult.NOT_LEADER) {
      stepDownIfLater(reply.getTerm());
    }
  }

  // ---- replies: the stream's thread

  @Override
  public void onReply(LeaderStream from, AppendEntriesReplyProto reply) {
    if (disconnectIfOtherNode(from, reply.getServerReply())) {
      return;
    }
    long call = reply.getServerReply().getCallId();
    PendingAppend request = progress.remove(call);
    if (!counts(from, reply)) {
      group.sleep().use(); // for the heartbeats to the other members
      if (reply.getResult() == AppendResult.INCONSISTENCY) {
        decreaseNextIndex(from, reply, request);
      }
      return;
    }
    getFollower().updateLastRpcResponseTime();
    if (request != null) {
      getFollower()
          .updateLastRespondedAppendEntriesSendTime(Timestamp.valueOf(request.sentNanos()));
    }
    progress.onReplied(request != null && reply.getResult() == AppendResult.SUCCESS);
    promises.onReply(reply);
    if (!handle(from, reply, request)) {
      return;
    }
    getLeaderState().onAppendEntriesReply(this, reply);
    acknowledgements.sendAnnouncedCommit();
    notifyLogAppender();
  }

  /** See {@link FloorGrant}. */
  private boolean counts(LeaderStream from, AppendEntriesReplyProto reply) {
    boolean isBlank = FloorFields.isFromBlank(reply);
    if (!isBlank && grant.mayFill() && !grant.isNaming()) {
      return true;
    }
    synchronized (lock) {
      return stream == from ? grant.admit(reply) : !isBlank;
    }
  }

  /** Closes a stream on which another node than the follower replies. Returns whether it did. */
  private boolean disconnectIfOtherNode(LeaderStream from, RaftRpcReplyProto header) {
    boolean isOtherNode = connector.isOtherNode(header);
    if (isOtherNode) {
      disconnect(from);
    }
    return isOtherNode;
  }

  /** Returns false if the leadership has ended. */
  private boolean handle(
      LeaderStream from, AppendEntriesReplyProto reply, @Nullable PendingAppend request) {
    switch (reply.getResult()) {
      case SUCCESS -> {
        if (request != null && request.hasEntries()) {
          held.onAcknowledged(System.nanoTime() - request.sentNanos());
        }
        acknowledgements.onAccepted(reply);
      }
      case INCONSISTENCY -> decreaseNextIndex(from, reply, request);
      case NOT_LEADER -> {
        if (stepDownIfLater(reply.getTerm())) {
          return false;
        }
      }
      case UNRECOGNIZED -> LOG.warn("{}: unknown result in a reply", this);
    }
    return true;
  }

  /**
   * Returns whether a follower's term ends this leadership. Ratis ignores the term of a node that
   * is being added, which would then refuse each append for ever.
   */
  boolean stepDownIfLater(long term) {
    boolean isLater = term > getServer().getInfo().getCurrentTerm();
    if (isLater) {
      RatisInternals.stepDown(getLeaderState(), term);
    }
    return isLater;
  }

  private void decreaseNextIndex(
      LeaderStream from, AppendEntriesReplyProto reply, @Nullable PendingAppend request) {
    synchronized (lock) {
      // Without a request, an earlier refusal has set the index back already. Doing it again would
      // send entries twice, and the follower refuses such copies once it has committed them.
      if (stream == from && request != null) {
        progress.dropPending();
        getFollower().setNextIndex(nextIndex(request.firstIndex(), reply.getNextIndex()));
      }
    }
  }

  /**
   * Returns the next index for a follower with an inconsistent log.
   *
   * <p>A follower may have lost acknowledged entries, because its disk is damaged or was replaced
   * by an old copy. It gets these entries again (decision 0028). Ratis would send nothing until new
   * entries are proposed.
   *
   * @param first index of the first entry in the rejected append; -1 if unknown
   * @param requested index that the follower requests
   */
  private long nextIndex(long first, long requested) {
    long matched = getFollower().getMatchIndex();
    if (requested > matched) {
      return getNextIndexForInconsistency(first, requested);
    }
    // A follower also refuses entries that it has committed, and then asks for a later one.
    if (!lostEntriesLogged && (first < 0 || requested <= first)) {
      lostEntriesLogged = true;
      LOG.warn(
          "{}: the follower lost acknowledged entries {} to {}, sending them again",
          this,
          requested,
          matched);
    }
    return requested;
  }

  @Override
  public void onReply(LeaderStream from, InstallSnapshotReplyProto reply) {
    if (disconnectIfOtherNode(from, reply.getServerReply())) {
      return;
    }
    getFollower().updateLastRpcResponseTime();
    snapshots.onReply(reply);
  }

  @Override
  public void onEnd(LeaderStream ended, IOException cause) {
    LOG.debug("{}: stream ended: {}", this, cause.toString());
    if (ended == stream && isProbing() && isRunning()) {
      connector.logFailure(cause);
    }
    snapshots.onEnd(cause);
    disconnect(ended);
  }

  private void disconnect(@Nullable LeaderStream old) {
    if (old == null) {
      return;
    }
    old.close();
    synchronized (lock) {
      if (stream != old) {
        return;
      }
      stream = null;
      snapshots.reset();
      promises.endNap();
      long unacknowledged = progress.onStreamEnded(getFollower().getMatchIndex());
      getFollower().computeNextIndex(next -> Math.min(next, unacknowledged));
    }
    sideHeartbeats.disconnect();
    signal.signal();
  }

  // ---- calls from Ratis: any thread

  /**
   * Wakes the appender's thread if there is something to send. Ratis calls this several times per
   * commit, mostly without a need.
   */
  @Override
  public void notifyLogAppender() {
    try {
      if (!group.proposer().isSubmitting() && (stream == null || shouldSendNow())) {
        signal.signal();
      }
    } catch (IllegalStateException logIsClosed) {
      signal.signal(); // the appender's thread deals with that, and not a proposer
    }
  }

  /** The current thread has appended an entry of this size to the log. */
  void onProposed(int bytes) {
    if (isRunning()) {
      if (bytes <= MAX_DIRECT_BYTES) {
        sendProposed();
      } else {
        held.release();
      }
      notifyLogAppender();
    }
  }

  @Override
  public AwaitForSignal getEventAwaitForSignal() {
    return signal;
  }

  @Override
  public long getHeartbeatWaitTimeMs() {
    long waitMs = super.getHeartbeatWaitTimeMs();
    return promises.allowsNap()
        ? Math.max(waitMs, GroupSleep.NAP_MS - getFollower().getLastRpcSendTime().elapsedTimeMs())
        : waitMs;
  }

  @Override
  public void triggerHeartbeat() {
    promises.endNap();
    super.triggerHeartbeat();
  }

  @Override
  public boolean hasPendingDataRequests() {
    return progress.hasPendingEntries();
  }

  @Override
  public long getCallId() {
    return promises.nextCall();
  }

  @Override
  public Comparator<Long> getCallIdComparator() {
    return Comparator.naturalOrder();
  }

  @Override
  public CompletableFuture<LifeCycle.State> stopAsync() {
    CompletableFuture<LifeCycle.State> stopped = super.stopAsync();
    disconnect(stream);
    return stopped;
  }
}
