package io.quorate.raftqueue.raft.ratis.internals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.JvmPauseMonitor;
import org.apache.ratis.util.MemoizedSupplier;

/**
 * All access to private members of Ratis 3.3 (decision 0058), except that of {@code
 * CachedSegments}, which needs classes that are not public. Each replica passes here when it
 * starts, so a version of Ratis without a field that replication needs stops the start.
 */
public final class RatisInternals {

  private RatisInternals() {}

  /** Replaces the executor on which a server adds groups, before it has any. */
  public static void setGroupExecutor(RaftServer server, Supplier<ExecutorService> executor)
      throws IOException {
    replace(server, "implExecutor", Object.class, old -> MemoizedSupplier.valueOf(executor));
  }

  /** Makes a division read its timeouts from another object, before it starts. */
  public static void setTimeouts(RaftServer.Division division, DivisionProperties timeouts)
      throws IOException {
    replace(division, "divisionProperties", DivisionProperties.class, old -> timeouts);
    read(division, "firstElectionSinceStartup", AtomicBoolean.class).set(false);
  }

  /**
   * Makes a follower ask for pre-votes, as its own timer would. The caller holds the division's
   * lock.
   */
  public static void stand(RaftServer.Division division) throws IOException {
    call(division, "changeToCandidate", boolean.class, false);
  }

  /** Wraps the executor on which a follower completes appends, before the division starts. */
  public static void wrapServerExecutor(
      RaftServer.Division division, UnaryOperator<ExecutorService> wrapper) throws IOException {
    replace(division, "serverExecutor", ExecutorService.class, wrapper);
  }

  /** Wraps what the log's thread does after each force. The division must have started. */
  public static void wrapFlushListener(
      RaftServer.Division division, UnaryOperator<Runnable> wrapper) throws IOException {
    Object worker = read(division.getRaftLog(), "fileLogWorker", Object.class);
    replace(worker, "submitUpdateCommitEvent", Runnable.class, wrapper);
  }

  /** Gives another signal to the thread which applies entries. The division must have started. */
  public static UpdaterSignal replaceUpdaterSignal(RaftServer.Division division)
      throws IOException {
    UpdaterSignal signal = new UpdaterSignal();
    replace(updater(division), "awaitForSignal", AwaitForSignal.class, old -> signal);
    return signal;
  }

  /** Registers the members of an entry. Ratis uses those with the highest index. */
  public static void addMembers(RaftServer.Division division, LogEntryProto entry)
      throws IOException {
    call(read(division, "state", Object.class), "setRaftConf", LogEntryProto.class, entry);
  }

  public static void forgetMembersFrom(RaftServer.Division division, long index)
      throws IOException {
    call(read(division, "state", Object.class), "truncate", long.class, index);
  }

  /** Returns whether the thread which applies entries has an open request to load a snapshot. */
  public static boolean isReloading(RaftServer.Division division) throws IOException {
    return read(updater(division), "state", Enum.class).name().equals("RELOAD");
  }

  private static Object updater(RaftServer.Division division) throws IOException {
    return read(read(division, "state", Object.class), "stateMachineUpdater", Supplier.class).get();
  }

  /** Ends the start of a division that waits for a leader. The caller holds the division's lock. */
  public static void startAsFollower(RaftServer.Division division) throws IOException {
    call(division, "startAsPeer", RaftPeerRole.class, RaftPeerRole.FOLLOWER);
  }

  /** Follows in a later term, and writes the vote for it. The caller holds the division's lock. */
  public static void voteInNewTerm(RaftServer.Division division, RaftPeerId candidate, long term)
      throws IOException {
    Class<?>[] parameters = {long.class, boolean.class, Object.class};
    invoke(division, "changeToFollowerAndPersistMetadata", parameters, term, false, candidate);
    Object state = read(division, "state", Object.class);
    call(state, "grantVote", RaftPeerId.class, candidate);
    invoke(state, "persistMetadata", new Class<?>[0]);
  }

  /** Makes a listener answer requests for votes. The caller holds the division's lock. */
  public static void makeFollower(RaftServer.Division division) throws IOException {
    Object role = read(division, "role", Object.class);
    call(role, "transitionRole", RaftPeerRole.class, RaftPeerRole.FOLLOWER);
  }

  /**
   * Takes each voter of a joint configuration out of the listeners of both its halves, in memory. A
   * new leader would create two senders for such a node, fail, and keep its role without leading.
   */
  public static void dropVotersFromListeners(RaftConfiguration members) throws IOException {
    if (members.getPreviousPeers().isEmpty()) {
      return;
    }
    for (String name : List.of("conf", "oldConf")) {
      replace(
          read(members, name, Object.class),
          "listeners",
          Object.class,
          old -> {
            Map<?, ?> listeners = new HashMap<>((Map<?, ?>) old);
            members.getAllPeers().forEach(voter -> listeners.remove(voter.getId()));
            return listeners;
          });
    }
  }

  /**
   * Ends a leader's senders to nodes that are no members, unless a change is in progress. A leader
   * that was elected during a removal keeps such a sender, and could not add that node again.
   */
  public static void endFormerSenders(RaftServer.Division division) throws IOException {
    Object role = read(division, "role", Object.class);
    Object leader = read(role, "leaderState", AtomicReference.class).get();
    if (leader != null && read(leader, "stagingState", Object.class) == null) {
      RaftConfiguration members = division.getRaftConf();
      if (members.getPreviousPeers().isEmpty()) {
        call(leader, "updateSenders", members.getClass(), members);
      }
    }
  }

  /** Makes a leader follow in a later term. */
  public static void stepDown(LeaderState leader, long term) {
    Class<?>[] parameters = {long.class, LeaderState.StepDownReason.class};
    try {
      invoke(
          leader, "submitStepDownEvent", parameters, term, LeaderState.StepDownReason.HIGHER_TERM);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Wraps the file with the term and the vote, before the division starts. */
  @SuppressWarnings("unchecked") // Ratis reads the reference as this interface only
  public static void wrapVoteFile(
      RaftStorage storage, UnaryOperator<RaftStorageMetadataFile> wrapper) throws IOException {
    read(read(storage, "metaFile", Object.class), "ref", AtomicReference.class)
        .updateAndGet(wrapper);
  }

  /** Makes a leader count a follower as one that it has added. */
  public static void setCaughtUp(FollowerInfo follower) {
    try {
      replace(follower, "caughtUp", Boolean.class, old -> true);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ends a thread that looks for pauses, which {@code ElectionTimer} measures itself. */
  public static void stopPauseMonitor(RaftServer server) throws IOException {
    read(server, "pauseMonitor", JvmPauseMonitor.class).stop();
  }

  /**
   * Ends the thread that evicts segments, before the log closes. Ratis would wait for that thread
   * while it holds the lock of the log, which the thread may be waiting for.
   */
  public static void stopCacheEviction(RaftServer.Division division) throws IOException {
    read(division.getRaftLog(), "cacheEviction", AwaitToRun.class).close();
  }

  private static void call(Object owner, String name, Class<?> parameter, Object argument)
      throws IOException {
    invoke(owner, name, new Class<?>[] {parameter}, argument);
  }

  private static void invoke(Object owner, String name, Class<?>[] parameters, Object... arguments)
      throws IOException {
    try {
      method(owner, name, parameters).invoke(owner, arguments);
    } catch (InvocationTargetException e) {
      throw new IOException("Ratis has failed in " + name + ": " + e.getCause(), e);
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  private static Method method(Object owner, String name, Class<?>... parameters)
      throws NoSuchMethodException {
    Method method = owner.getClass().getDeclaredMethod(name, parameters);
    method.setAccessible(true);
    return method;
  }

  private static <T> T read(Object owner, String name, Class<T> type) throws IOException {
    try {
      return type.cast(field(owner, name).get(owner));
    } catch (ReflectiveOperationException | ClassCastException e) {
      throw unsupported(e);
    }
  }

  private static <T> void replace(Object owner, String name, Class<T> type, UnaryOperator<T> change)
      throws IOException {
    T changed = change.apply(read(owner, name, type));
    try {
      field(owner, name).set(owner, changed);
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  private static IOException unsupported(Exception cause) {
    return new IOException("unsupported version of Ratis: " + cause, cause);
  }
}
