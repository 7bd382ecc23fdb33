package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.apply.Applier;
import io.quorate.raftqueue.raft.ratis.apply.CatchUp;
import io.quorate.raftqueue.raft.ratis.apply.EntryBytes;
import io.quorate.raftqueue.raft.ratis.apply.Leadership;
import io.quorate.raftqueue.raft.ratis.apply.LogCache;
import io.quorate.raftqueue.raft.ratis.apply.ProposedEntry;
import io.quorate.raftqueue.raft.ratis.apply.RunningChecksum;
import io.quorate.raftqueue.raft.ratis.apply.UnappliedAppends;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/** Passes Ratis's calls for a group to {@link RatisGroup} and {@link Leadership}. */
public final class GroupStateMachine extends BaseStateMachine {
  private final RatisGroup group;
  private final Leadership leadership;
  private final SnapshotStore snapshots;
  private final CatchUp catchUp = new CatchUp();
  private final RunningChecksum checksum = new RunningChecksum();
  private final UnappliedAppends unapplied =
      new UnappliedAppends(
          this::updaterIndex,
          () -> division().getRaftLog().getLastCommittedIndex(),
          RatisProperties.REQUEST_TIMEOUT_MS / 2);

  /** Results of entries that the state has not applied yet. Closing must not wait for them. */
  private final Set<CompletableFuture<Message>> pendingResults = ConcurrentHashMap.newKeySet();

  /** A complete snapshot that Ratis does not know yet. */
  private final AtomicReference<@Nullable GroupSnapshot> completed = new AtomicReference<>();

  /** Term of the latest configuration entry, which is the first entry of each leadership. */
  private volatile long configurationTerm;

  private volatile RaftServer.@Nullable Division division;
  private volatile @Nullable LogCache logCache;
  private volatile boolean closing;
  private volatile @Nullable Throwable startFailure;

  GroupStateMachine(RatisGroup group, Leadership leadership, SnapshotStore snapshots) {
    this.group = group;
    this.leadership = leadership;
    this.snapshots = snapshots;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    getLifeCycle()
        .startAndTransition(
            () -> {
              super.initialize(server, groupId, storage);
              division = server.getDivision(groupId);
              group.setDivision(server.getDivision(groupId));
              group.setLogDirectory(storage.getStorageDir().getCurrentDir().toPath());
              load(storage);
            },
            IOException.class);
  }

  private void load(RaftStorage storage) throws IOException {
    try {
      group.floor().load(storage.getStorageDir().getRoot().toPath());
      RatisInternals.wrapVoteFile(storage, file -> new VoteWriter(file, division()));
      snapshots.init(storage);
      restore(snapshots.getLatestSnapshot());
    } catch (IOException | RuntimeException e) {
      startFailure = e;
      throw e;
    }
  }

  @Override
  public SnapshotStore getStateMachineStorage() {
    return snapshots;
  }

  @Override
  public @Nullable GroupSnapshot getLatestSnapshot() {
    return snapshots.getLatestSnapshot();
  }

  private void restore(@Nullable GroupSnapshot latest) throws IOException {
    TermIndex last = latest == null ? TermIndex.INITIAL_VALUE : latest.getTermIndex();
    group.restore(latest, last);
    checksum.restore(latest == null ? null : latest.file(), last.getTerm(), last.getIndex());
    setLastAppliedTermIndex(last);
  }

  /** Ratis has received a snapshot from the leader. {@link #reinitialize} follows. */
  @Override
  public void pause() {
    try {
      group.installer().prepare();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (getLifeCycleState() != LifeCycle.State.PAUSED) {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  @Override
  public void reinitialize() throws IOException {
    group.installer().restore(this::restoreReceived, this::resume);
  }

  private void restoreReceived(GroupSnapshot received) throws IOException {
    restore(received);
    group.state().verifyReceived(received.file(), received.attachments());
  }

  private void resume() {
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
    if (!(request.getMessage() instanceof ProposedEntry)) {
      throw new IOException("only the leader's own process may propose entries");
    }
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setLogData(request.getMessage().getContent())
        .setStateMachineContext(request.getMessage())
        .build();
  }

  /** Called under the lock of the log, just before the entry gets its index. */
  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction) {
    if (transaction.getStateMachineContext() instanceof ProposedEntry proposed) {
      group.applier().onProposal(new Proposal(proposed, transaction));
    }
    return transaction;
  }

  private record Proposal(ProposedEntry proposed, TransactionContext transaction)
      implements Applier.Proposal {
    @Override
    public @Nullable LogEntryProto logged() {
      return transaction.getLogEntry();
    }
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    ProposedEntry proposed =
        transaction.getStateMachineContext() instanceof ProposedEntry own ? own : null;
    if (!closing) {
      group.state().awaitRoom();
    }
    CompletableFuture<Void> applied = group.applier().apply(entry, proposed);
    addToChecksum(entry);
    updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    releaseMemory(entry);
    if (applied.isDone() && !applied.isCompletedExceptionally()) {
      return CompletableFuture.completedFuture(Message.EMPTY);
    }
    CompletableFuture<Message> result = new CompletableFuture<>();
    pendingResults.add(result);
    if (closing) {
      completePendingResults();
    }
    applied.whenComplete(
        (done, failure) -> {
          pendingResults.remove(result);
          if (failure != null) {
            reportLogFailure(failure);
            result.completeExceptionally(failure);
          } else {
            result.complete(Message.EMPTY);
          }
        });
    return result;
  }

  private void releaseMemory(LogEntryProto applied) {
    LogCache cache = logCache;
    if (cache != null && !closing) {
      cache.onApplied(
          applied.getIndex(),
          applied.getStateMachineLogEntry().getLogData().size(),
          division().getInfo().isLeader() && group.followers().isUnsent(applied.getIndex()));
    }
    unapplied.onApplied();
  }

  void onLogOpened() {
    logCache = LogCache.afterStart(division().getRaftLog());
  }

  public UnappliedAppends unapplied() {
    return unapplied;
  }

  /** The updater also brings the entries of the short path, so no confirm waits for this. */
  private void addToChecksum(LogEntryProto entry) {
    ByteBuffer bytes = EntryBytes.of(entry.getStateMachineLogEntry().getLogData()).duplicate();
    if (group.state().isChecksummed(bytes)) {
      checksum.add(entry.getTerm(), entry.getIndex(), bytes);
    } else {
      checksum.advance(entry.getTerm(), entry.getIndex());
    }
  }

  /** The updater has passed an entry that is not for the state. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    checksum.advance(term, index);
    super.notifyTermIndexUpdated(term, index);
    unapplied.onApplied();
  }

  RunningChecksum checksum() {
    return checksum;
  }

  /** Sets the snapshot that the next {@link #takeSnapshot} publishes. */
  public void setCompleted(GroupSnapshot snapshot) {
    completed.set(snapshot);
  }

  /**
   * Publishes the completed snapshot.
   *
   * @return no index: Ratis would purge the log up to it, which {@link LogPurger} decides
   */
  @Override
  public long takeSnapshot() {
    GroupSnapshot snapshot = completed.getAndSet(null);
    if (snapshot != null) {
      snapshots.publish(snapshot);
    }
    return RaftLog.INVALID_LOG_INDEX;
  }

  /** Notes how far the leader is. Called for each append and each heartbeat. */
  public void onAppend(AppendEntriesRequestProto request) {
    if (request.getInitializing()) {
      catchUp.onAppendToNewMember();
    } else {
      catchUp.onAppend(
          request.getLeaderTerm(), lastIndexNamedBy(request), updaterIndex(), System.nanoTime());
    }
  }

  /**
   * Returns an index that the leader's log has. The commit index of the request itself ends at the
   * entries that this replica has. A new leader has not committed its last entries yet, and names
   * them in its first request.
   */
  private static long lastIndexNamedBy(AppendEntriesRequestProto request) {
    long index = request.hasPreviousLog() ? request.getPreviousLog().getIndex() : -1;
    for (int i = 0; i < request.getCommitInfosCount(); i++) {
      index = Math.max(index, request.getCommitInfos(i).getCommitIndex());
    }
    return index;
  }

  /** Ratis has accepted a chunk of a snapshot. */
  public void onSnapshotChunk(InstallSnapshotRequestProto request) throws IOException {
    LogEntryProto members = request.getLastRaftConfigurationLogEntryProto();
    catchUp.onSnapshot(
        members.hasConfigurationEntry()
            ? LogProtoUtils.toRaftConfiguration(members).getPeer(getId()) != null
            : group.members().includeSelf());
    snapshots.onReceived(request.getSnapshotChunk());
  }

  void onSatOut() {
    catchUp.onSatOut();
  }

  /** See {@link CatchUp}. */
  boolean isCaughtUp() {
    return catchUp.isCaughtUp(group.members().includeSelf(), updaterIndex(), System.nanoTime());
  }

  /** Returns the last entry that Ratis has applied. The {@link Applier} may be further. */
  public long updaterIndex() {
    return getLastAppliedTermIndex().getIndex();
  }

  public long lastStoredIndex() {
    RaftLog log = division().getRaftLog();
    return Math.max(log.getFlushIndex(), log.getSnapshotIndex());
  }

  public RaftServer.Division division() {
    return Objects.requireNonNull(division, "the group has started");
  }

  boolean isClosing() {
    return closing;
  }

  /** Called on the thread that writes the log, after it wrote entries and before it forces them. */
  @Override
  public CompletableFuture<Void> flush(long logIndex) {
    try {
      group.forceLogDirectoryIfChanged();
      return CompletableFuture.completedFuture(null);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto config) {
    configurationTerm = term;
  }

  @Override
  public void notifyLeaderReady() {
    catchUp.onLeading(configurationTerm);
    leadership.begin(configurationTerm);
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    catchUp.onNotLeading(System.nanoTime());
    leadership.end(group.currentTerm());
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    // If the start of a segment has failed, only the first cause names the error of the disk.
    reportLogFailure(Throwables.getRootCause(cause));
  }

  void reportLogFailure(Throwable cause) {
    if (!closing) {
      group.reportLogFailure(cause);
    }
  }

  /** The node closes. Ratis must not wait for entries that the state has not applied. */
  void prepareClose() {
    closing = true;
    completePendingResults();
  }

  private void completePendingResults() {
    for (CompletableFuture<Message> result : pendingResults) {
      result.complete(Message.EMPTY);
    }
  }

  /** Ratis calls this before it closes the log, whoever has closed the replica. */
  @Override
  public void close() throws IOException {
    try {
      reportUnexpectedClose();
    } finally {
      RatisInternals.stopCacheEviction(division());
    }
  }

  /**
   * Ratis also closes a group when one of its threads fails. Then the node must stop. It closes the
   * replica of a removed member too, whose node is going to remove the group.
   */
  private void reportUnexpectedClose() {
    if (!group.members().includeSelf() && !group.members().listens()) {
      return;
    }
    Throwable known = startFailure;
    reportLogFailure(
        known == null
            ? new IOException("Ratis closed the group after an internal error; see the log above")
            : known);
  }
}
