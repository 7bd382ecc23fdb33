package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.system.DurableFiles;
import io.quorate.raftqueue.raft.NotProposedException;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ReplicatedState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** This node's replica of a group, based on a Ratis division. Thread-safe. */
final class RatisGroup implements RaftGroup {
  private static final Logger LOG = LoggerFactory.getLogger(RatisGroup.class);
  private static final int RESUME_DELAY_MS = 50;
  private static final int NEW_MEMBER_CHECK_MS = 1_000;
  static final String SITS_OUT = "this replica sits out";

  /** The entry that the current thread is submitting. */
  private static final ThreadLocal<@Nullable ProposedEntry> PROPOSING = new ThreadLocal<>();

  private final int id;
  private final RaftGroupId groupId;
  private final PeerAddresses addresses;
  private final RaftServer server;
  private final RatisConfig.Limits limits;
  private final ReplicatedState state;
  private final ScheduledExecutorService background;
  private final Leadership leadership;
  private final Followers followers;
  private final Voting voting;
  private final Applier applier;
  private final GroupTimeouts timeouts;
  private final LeadershipHandoff handoff;
  private final GroupStateMachine machine;
  private final SnapshotTaker snapshotTaker;

  private final AppendTurns appendTurns = new AppendTurns();

  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();

  private final AtomicBoolean logFailed = new AtomicBoolean();

  /** Value of {@link Applier#passedBytes} at the latest snapshot. */
  private volatile long snapshotBytes;

  private volatile RaftServer.@Nullable Division division;
  private volatile @Nullable LogDirectory logDirectory;
  private volatile @Nullable FailedElection failedElection;
  private volatile boolean sitsOut;
  private volatile Set<Integer> absentMembers = Set.of();

  /** Guards the changes of {@link #sitsOut}. Nobody waits for the disk while holding it. */
  private final Object sitOutLock = new Object();

  private boolean sitsOutForGood;
  private volatile boolean joins;
  private volatile long reservedBytes;
  private volatile boolean started;
  private volatile boolean closed;

  /** Null until the group has started, and for the catalog, whose entries take long to apply. */
  private volatile @Nullable ShortCommit shortCommit;

  RatisGroup(
      int id,
      RaftGroupId groupId,
      RatisConfig config,
      PeerAddresses addresses,
      RaftServer server,
      ReplicatedState state,
      Patience patience,
      ScheduledExecutorService background) {
    this.id = id;
    this.groupId = groupId;
    this.addresses = addresses;
    this.server = server;
    this.limits = config.limits();
    this.state = state;
    this.background = background;
    this.leadership = new Leadership(state);
    this.followers = new Followers(this, config, addresses);
    this.timeouts = new GroupTimeouts(limits, patience);
    this.handoff = new LeadershipHandoff(this, server);
    this.voting = new Voting(this, limits);
    SnapshotStore snapshots = new SnapshotStore();
    this.machine = new GroupStateMachine(this, leadership, snapshots);
    this.applier = new Applier(leadership, machine::updaterIndex, machine::reportLogFailure);
    this.snapshotTaker = new SnapshotTaker(this, server, machine, snapshots, background);
  }

  static RaftPeerId peerId(int node) {
    return RaftPeerId.valueOf("n" + node);
  }

  static @Nullable Integer nodeOf(@Nullable RaftPeerId peer) {
    return peer == null ? null : Integer.valueOf(peer.toString().substring(1));
  }

  @Override
  public int id() {
    return id;
  }

  /** Returns the members if their configuration is committed, else none. */
  private List<Integer> committedMembers() {
    RaftServer.Division current = division;
    return current == null
            || !knowsMembers()
            || !current.getRaftConf().getPreviousPeers().isEmpty()
            || current.getRaftConf().getLogEntryIndex()
                > current.getRaftLog().getLastCommittedIndex()
        ? List.of()
        : members();
  }

  /** Returns the members by number. During a change, both the old and the new ones. */
  List<Integer> members() {
    RaftServer.Division current = division;
    return current == null
        ? List.of()
        : current.getRaftConf().getAllPeers().stream()
            .map(peer -> Objects.requireNonNull(nodeOf(peer.getId())))
            .sorted()
            .toList();
  }

  /** Returns whether this node is a member, as far as this replica knows. */
  boolean isMember() {
    RaftServer.Division current = division;
    return current == null
        || (knowsMembers()
            && current.getRaftConf().getCurrentPeers().stream()
                .anyMatch(peer -> peer.getId().equals(server.getId())));
  }

  /** Returns whether this replica founded the group or has received its members from the leader. */
  boolean knowsMembers() {
    RaftServer.Division current = division;
    return !joins || (current != null && current.getRaftConf().getLogEntryIndex() >= 0);
  }

  /**
   * @param joins whether the group exists already, and the leader tells this replica the members
   */
  void setJoins(boolean joins) {
    this.joins = joins;
  }

  RaftGroupId groupId() {
    return groupId;
  }

  GroupStateMachine machine() {
    return machine;
  }

  /** Returns the gRPC client for other nodes, which all groups share. */
  RaftRpcServices rpcServices() {
    return (RaftRpcServices) server.getServerRpc();
  }

  Followers followers() {
    return followers;
  }

  Voting voting() {
    return voting;
  }

  Applier applier() {
    return applier;
  }

  GroupTimeouts timeouts() {
    return timeouts;
  }

  LeadershipHandoff handoff() {
    return handoff;
  }

  /** See {@link Promise#granted}. */
  int promiseFor(AppendEntriesRequestProto request) {
    return Promise.granted(request, limits.electionTimeoutMinMs());
  }

  boolean isSittingOut() {
    return sitsOut;
  }

  @Override
  public void sitOutForGood() {
    synchronized (sitOutLock) {
      sitsOutForGood = true;
      changeSittingOut(true);
    }
  }

  @Override
  public void setSittingOut(boolean sitsOut) {
    synchronized (sitOutLock) {
      changeSittingOut(sitsOut || sitsOutForGood);
    }
  }

  @Override
  public void setAbsentMembers(Set<Integer> nodes) {
    absentMembers = nodes;
  }

  boolean isAbsent(int node) {
    return absentMembers.contains(node);
  }

  private void changeSittingOut(boolean sitsOut) {
    if (this.sitsOut && !sitsOut) {
      machine.onSatOut();
    }
    this.sitsOut = sitsOut;
    if (sitsOut) {
      timeouts.ignoreNextGap();
      long epoch = leadership.epoch();
      runLater(() -> endEpoch(epoch, SITS_OUT), 0);
    }
  }

  @Override
  public Standing standing() {
    if (isSittingOut()) {
      return Standing.SITS_OUT;
    }
    // A replica that is starting may be a new one. At the start of the node nothing is ready yet.
    return !isStarted() || machine.isCaughtUp() ? Standing.CAUGHT_UP : Standing.BEHIND;
  }

  AppendTurns appendTurns() {
    return appendTurns;
  }

  ClientId clientId() {
    return clientId;
  }

  long nextCall() {
    return calls.incrementAndGet();
  }

  /**
   * The log and the state are restored: the group takes requests of other nodes until it closes.
   */
  void setStarted() throws IOException {
    RaftServer.Division current = machine.division();
    if (id != CATALOG) {
      shortCommit = new ShortCommit(current, leadership, followers, applier);
    }
    RatisInternals.wrapFlushListener(
        current,
        notifyRatis ->
            () -> {
              ReplyExecutor.setCompletesAppends(true);
              if (!commitAtOnce()) {
                notifyRatis.run();
              }
            });
    started = true;
  }

  /** See {@link ShortCommit#advance}. */
  boolean commitAtOnce() {
    ShortCommit current = shortCommit;
    return current != null && current.advance();
  }

  /** Makes Ratis catch up with the entries that took the short path. */
  void wakeUpdater() {
    ShortCommit current = shortCommit;
    if (current != null) {
      current.wakeUpdater();
    }
  }

  /** Returns the entry that the current thread is submitting to Ratis, or null. */
  @Nullable ProposedEntry proposing() {
    return PROPOSING.get();
  }

  boolean isStarted() {
    return started && !closed;
  }

  void setDivision(RaftServer.Division startedDivision) throws IOException {
    timeouts.observe(startedDivision.getInfo());
    RatisInternals.setTimeouts(startedDivision, timeouts, addresses.all().size() == 1);
    RatisInternals.wrapServerExecutor(startedDivision, ReplyExecutor::new);
    failedElection = new FailedElection(startedDivision);
    division = startedDivision;
  }

  void setLogDirectory(Path path) {
    logDirectory = new LogDirectory(path);
  }

  @Override
  public CompletableFuture<Void> propose(byte[] entry, @Nullable Object context) {
    long epoch = leadership.epoch();
    if (leadership.isCallingState()) {
      String reason = "a replicated state must not propose within a call to it";
      // Not on this thread: the state must not learn of the end in the middle of another call.
      runLater(() -> endEpoch(epoch, reason), 0);
      throw new IllegalStateException(reason);
    }
    RaftServer.Division current = division;
    if (current == null || epoch == 0) {
      return notProposed("this replica is not the leader of group " + id); // no epoch to end
    }
    if (sitsOut) {
      endEpoch(epoch, SITS_OUT);
      return notProposed(SITS_OUT);
    }
    int maxBytes = RatisProperties.MAX_ENTRY_BYTES - RatisProperties.ENTRY_OVERHEAD_BYTES;
    if (entry.length > maxBytes) {
      String reason =
          "entry too large: expected at most " + maxBytes + " bytes, got " + entry.length;
      endEpoch(epoch, reason);
      return notProposed(reason);
    }
    ProposedEntry proposed = ProposedEntry.of(entry, context, epoch);
    CompletableFuture<Void> result = proposed.applied();
    PROPOSING.set(proposed);
    CompletableFuture<RaftClientReply> replied =
        submit(current, request(RaftClientRequest.writeRequestType(), proposed));
    PROPOSING.set(null);
    proposed.isRegistered().set(true);
    replied.whenComplete(
        (reply, failure) -> {
          if (failure == null && reply.isSuccess() && !closed) {
            result.complete(null);
          } else if (!result.isDone()) {
            String reason = failureReason(reply, failure);
            endEpoch(epoch, reason);
            result.completeExceptionally(new NotProposedException(reason));
          }
        });
    return result;
  }

  /**
   * Submits a request on the current thread. {@link RaftServer#submitClientRequestAsync} would use
   * another thread and wait for it.
   */
  private static CompletableFuture<RaftClientReply> submit(
      RaftServer.Division division, RaftClientRequest request) {
    try {
      return ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private RaftClientRequest request(RaftClientRequest.Type type, Message message) {
    return RaftClientRequest.newBuilder()
        .setClientId(clientId)
        .setServerId(server.getId())
        .setGroupId(groupId)
        .setCallId(nextCall())
        .setType(type)
        .setMessage(message)
        .build();
  }

  private static CompletableFuture<Void> notProposed(String reason) {
    return CompletableFuture.failedFuture(new NotProposedException(reason));
  }

  /** Returns the cause of a failed request in one line. Ratis's messages contain stack traces. */
  static String failureReason(@Nullable RaftClientReply reply, @Nullable Throwable failure) {
    Throwable raw = failure != null || reply == null ? failure : reply.getException();
    return raw == null
        ? "the group is closing"
        : String.valueOf(RefusedException.cause(raw).getMessage()).lines().findFirst().orElse("");
  }

  /**
   * Ends the epoch in which a proposal failed, since the state would wait for that entry for ever.
   * Only the first failure of an epoch is logged. If this replica still leads, a new epoch begins
   * later.
   */
  private void endEpoch(long epoch, String reason) {
    long term = leadership.endAfterFailedProposal(epoch);
    if (term >= 0 && !closed) {
      // Ratis refuses proposals during each transfer of the leadership, which is no problem.
      LOG.atLevel(handoff.isTransferring() || sitsOut ? Level.INFO : Level.WARN)
          .log("group {}: a proposal failed, so this replica stops leading: {}", id, reason);
      scheduleResume(term);
    }
  }

  private void scheduleResume(long term) {
    runLater(() -> resume(term), RESUME_DELAY_MS);
  }

  /** Runs a task on the background thread. Returns false if the node is closed. */
  boolean runLater(Runnable task, int delayMs) {
    try {
      background.schedule(task, delayMs, TimeUnit.MILLISECONDS);
      return true;
    } catch (RejectedExecutionException e) {
      LOG.debug("group {}: the node is closed", id);
      return false;
    }
  }

  private void resume(long term) {
    RaftServer.Division current = division;
    if (closed || current == null) {
      return;
    }
    DivisionInfo info = current.getInfo();
    if (!info.isLeader() || info.getCurrentTerm() != term) {
      return;
    }
    if (handoff.isTransferring() || sitsOut || !info.isLeaderReady()) {
      scheduleResume(term);
    } else {
      leadership.begin(term);
    }
  }

  @Override
  public boolean leaseValid() {
    RaftServer.Division current = division;
    return current != null
        && leadership.epoch() != 0
        && !sitsOut
        && !handoff.isTransferring()
        && followers.leaseValid(current.getRaftConf(), System.nanoTime());
  }

  /**
   * Returns whether another leader may have committed entries that this leader lacks. Ratis would
   * pass a read barrier all the same: it asks the followers only once for each commit index.
   */
  boolean leadsWithoutLease() {
    RaftServer.Division current = division;
    return current != null && current.getInfo().isLeader() && !leaseValid();
  }

  @Override
  public void announceCommit() {
    RaftServer.Division current = division;
    if (current != null && leadership.epoch() != 0) {
      followers.announceCommit(current.getRaftLog().getLastCommittedIndex());
    }
  }

  @Override
  public CompletableFuture<Void> readBarrier() {
    RaftServer.Division current = division;
    if (current == null) {
      return notProposed("group " + id + " is not started");
    }
    if (leadsWithoutLease()) {
      return notProposed("the leader of group " + id + " has no lease");
    }
    wakeUpdater();
    return confirmed(
        () ->
            submit(
                current,
                request(RaftClientRequest.readRequestType(false, false, true), Message.EMPTY)));
  }

  @Override
  public CompletableFuture<Void> changeMembers(List<Integer> expected, List<Integer> members) {
    if (leadership.epoch() == 0) {
      return notProposed("this replica is not the leader of group " + id);
    }
    CompletableFuture<Void> changed =
        confirmed(
            () ->
                server.setConfigurationAsync(
                    new SetConfigurationRequest(
                        clientId,
                        server.getId(),
                        groupId,
                        nextCall(),
                        SetConfigurationRequest.Arguments.newBuilder()
                            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                            .setServersInCurrentConf(addresses.members(expected))
                            .setServersInNewConf(addresses.members(members))
                            .build())));
    checkNewMembers(changed);
    return changed;
  }

  private void checkNewMembers(CompletableFuture<Void> change) {
    if (!change.isDone() && !closed) {
      followers.checkNewMembers();
      runLater(() -> checkNewMembers(change), NEW_MEMBER_CHECK_MS);
    }
  }

  private interface Request {
    CompletableFuture<RaftClientReply> send() throws IOException;
  }

  /** Sends a request. Fails with {@link NotProposedException} if it fails. */
  private static CompletableFuture<Void> confirmed(Request request) {
    CompletableFuture<RaftClientReply> replied;
    try {
      replied = request.send();
    } catch (IOException | RuntimeException e) {
      replied = CompletableFuture.failedFuture(e);
    }
    CompletableFuture<Void> result = new CompletableFuture<>();
    replied.whenComplete(
        (reply, failure) -> {
          if (failure == null && reply.isSuccess()) {
            result.complete(null);
          } else {
            result.completeExceptionally(new NotProposedException(failureReason(reply, failure)));
          }
        });
    return result;
  }

  @Override
  public void takeSnapshot() {
    RaftServer.Division current = division;
    if (current != null && !closed) {
      snapshotTaker.take(current);
    }
  }

  /** See {@link io.quorate.raftqueue.raft.RaftNode#writeSnapshot}. */
  CompletableFuture<Long> writeForBackup(Path file, Path attachments) {
    return snapshotTaker.writeForBackup(file, attachments);
  }

  /** See {@link ReplicatedState#writeSnapshot}. Called on a background thread. */
  CompletableFuture<Long> writeSnapshot(Path file, Path attachments) {
    return applier.betweenEntries(() -> state.writeSnapshot(file, attachments));
  }

  /**
   * Records that a new snapshot is the latest.
   *
   * @param coveredBytes value of {@link Applier#passedBytes} that the snapshot covers at least
   */
  void recordSnapshot(long coveredBytes) {
    snapshotBytes = Math.max(snapshotBytes, coveredBytes);
  }

  @Override
  public long bytesSinceSnapshot() {
    return Math.max(0, applier.passedBytes() - snapshotBytes);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(int toNode) {
    RaftServer.Division current = division;
    if (current == null || leadership.epoch() == 0) {
      return notProposed("this replica is not the leader of group " + id);
    }
    if (!members().contains(toNode)) {
      return notProposed(
          "node " + toNode + " is not a member of group " + id + ": expected one of " + members());
    }
    if (peerId(toNode).equals(server.getId())) {
      return CompletableFuture.completedFuture(null);
    }
    return handoff.transfer(current, toNode);
  }

  @Override
  public ClusterStatus.Group status() {
    RaftServer.Division current = division;
    if (current == null || closed || !current.getInfo().getLifeCycleState().isRunning()) {
      return new ClusterStatus.Group(id, null, "NONE", 0, 0, 0, List.of());
    }
    DivisionInfo info = current.getInfo();
    return new ClusterStatus.Group(
        id,
        nodeOf(info.getLeaderId()),
        info.getCurrentRole().name(),
        info.getCurrentTerm(),
        current.getRaftLog().getLastCommittedIndex(),
        applier.appliedIndex(),
        committedMembers());
  }

  @Override
  public List<ClusterStatus.Copy> copies() {
    return leadership.epoch() == 0 ? List.of() : followers.copies();
  }

  /**
   * Restores the state.
   *
   * @param snapshot null for the empty state
   * @param last the last entry that the snapshot covers
   */
  void restore(@Nullable GroupSnapshot snapshot, TermIndex last) throws IOException {
    applier.restore(
        last.getIndex(),
        () -> {
          state.restore(
              snapshot == null ? null : snapshot.file(),
              snapshot == null ? null : snapshot.attachments(),
              last.getTerm(),
              last.getIndex());
          snapshotBytes = applier.passedBytes();
        });
  }

  FailedElection failedElection() {
    return Objects.requireNonNull(failedElection, "the group has started");
  }

  /** Reports a {@link FailedElection} as a log failure. Called at each tick of the timer. */
  void detectFailedElection(boolean isCandidate) {
    if (failedElection().tick(isCandidate, timeouts.roundMs())) {
      LogDirectory directory = Objects.requireNonNull(logDirectory, "the group has started");
      reportLogFailure(DurableFiles.incompleteWrite(directory.path().resolve(VoteFiles.VOTE)));
    }
  }

  long currentTerm() {
    RaftServer.Division current = division;
    return current == null ? 0 : current.getInfo().getCurrentTerm();
  }

  /** See {@link io.quorate.raftqueue.raft.RaftNode#reserveDiskSpace}. */
  void setReservedBytes(long bytes) {
    reservedBytes = bytes;
  }

  /** Returns the free space for log that is kept for other members; 0 if it is unknown. */
  long usableBytes() {
    LogDirectory directory = logDirectory;
    return directory == null ? 0 : directory.path().toFile().getUsableSpace() - reservedBytes;
  }

  void forceLogDirectory() throws IOException {
    LogDirectory directory = logDirectory;
    if (directory != null) {
      directory.force();
    }
  }

  void forceLogDirectoryIfChanged() throws IOException {
    LogDirectory directory = logDirectory;
    if (directory != null) {
      directory.forceIfChanged();
    }
  }

  /** Notifies the state of the first failure, unless the group is closed. */
  void reportLogFailure(Throwable cause) {
    if (!closed && logFailed.compareAndSet(false, true)) {
      LOG.error("group {}: log failed, the replica stops: {}", id, cause.toString());
      state.onLogFailed(cause);
    }
  }

  void prepareClose() {
    closed = true;
    machine.prepareClose();
  }
}
