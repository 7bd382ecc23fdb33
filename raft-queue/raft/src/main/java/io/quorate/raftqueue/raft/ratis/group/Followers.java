package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.lease.FollowerLease;
import io.quorate.raftqueue.raft.ratis.lease.Promise;
import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * The followers of the group that this replica leads. The followers of an earlier leadership remain
 * until the next one begins, so the methods are meaningful only while this replica leads.
 * Thread-safe; {@link #leaseValid} takes no lock.
 */
final class Followers {
  /** See {@link #majorityIndex}. */
  static final long UNSETTLED = Long.MIN_VALUE;

  private record Follower(RaftPeerId id, StreamLogAppender appender, FollowerLease lease) {}

  private final RatisGroup group;
  private final RatisConfig config;
  private final PeerAddresses addresses;

  /**
   * Followers of whom a majority, with this leader, has to grant the lease: those of the members,
   * and during a change those of the old members too. Others receive the log but do not vote yet,
   * or no longer.
   *
   * @param followers who do the granting
   * @param needed how many of them must grant it
   */
  private record Quorum(Follower[] followers, int needed) {}

  /** The quorums of a configuration, as long as neither it nor the followers change. */
  private record Quorums(
      RaftConfiguration members, Follower[] followers, Quorum[] quorums, boolean isSettled) {}

  private volatile Follower[] followers = {};
  private volatile @Nullable Quorums quorums;
  private @Nullable LeaderState leadership;

  Followers(RatisGroup group, RatisConfig config, PeerAddresses addresses) {
    this.group = group;
    this.config = config;
    this.addresses = addresses;
  }

  /**
   * Creates the log appender for a follower. Ratis calls this for each follower when a leadership
   * begins, and again when it replaces an appender. The follower's lease survives a replacement.
   */
  synchronized LogAppender add(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    Follower[] existing = leader == leadership ? followers : new Follower[0];
    FollowerLease lease = null;
    int count = 0;
    Follower[] next = new Follower[existing.length + 1];
    for (Follower other : existing) {
      if (other.id.equals(follower.getId())) {
        lease = other.lease;
      } else {
        next[count++] = other;
      }
    }
    if (lease == null) {
      lease = new FollowerLease();
      if (division.getRaftConf().getPeer(follower.getId()) == null) {
        // Ratis dates the last reply back by the leader's timeout, which can exceed all the time
        // that a new member has to reply.
        follower.updateLastRpcResponseTime();
      }
    }
    StreamLogAppender appender =
        new StreamLogAppender(division, leader, follower, lease, config, addresses, group);
    next[count++] = new Follower(follower.getId(), appender, lease);
    Arrays.sort(next, 0, count, Comparator.comparingInt(one -> one.appender.node()));
    leadership = leader;
    followers = Arrays.copyOf(next, count);
    return appender;
  }

  /**
   * Returns whether the leases of the followers, with this leader, form a majority.
   *
   * @param members the latest configuration in the leader's log, committed or not
   */
  boolean leaseValid(RaftConfiguration members, long nowNanos) {
    for (Quorum quorum : quorums(members).quorums) {
      if (!isGranted(quorum, nowNanos)) {
        return false;
      }
    }
    return true;
  }

  /** As {@link #leaseValid}, without the followers that wait for a snapshot and take no entries. */
  boolean canCommit(RaftConfiguration members, long nowNanos) {
    return Arrays.stream(quorums(members).quorums)
        .allMatch(
            quorum ->
                Arrays.stream(quorum.followers)
                        .filter(
                            one ->
                                one.lease.isValid(nowNanos)
                                    && one.appender.snapshots().copy() == null)
                        .count()
                    >= quorum.needed);
  }

  /**
   * Returns the last entry that this leader and a majority have forced; {@link #UNSETTLED} while
   * the members change.
   *
   * @param members the latest configuration in the leader's log, committed or not
   */
  long majorityIndex(RaftConfiguration members, long forcedIndex) {
    Quorums current = quorums(members);
    return current.isSettled ? storedIndex(current.quorums[0], forcedIndex) : UNSETTLED;
  }

  /**
   * Returns the last entry that a follower may get now. A node that loses its vote cannot stand,
   * but an election can need its vote until the change is committed. It would refuse that vote if
   * it had the longest log, so it gets only what a majority of the remaining voters has forced.
   *
   * @param members the latest configuration in the leader's log, committed or not
   */
  long lastSendable(RaftPeerId id, RaftConfiguration members, RaftLog log) {
    Quorums current = quorums(members);
    Quorum voters = current.quorums[0];
    if ((current.isSettled && members.getLogEntryIndex() <= log.getLastCommittedIndex())
        || Arrays.stream(voters.followers).anyMatch(voter -> voter.id.equals(id))) {
      return Long.MAX_VALUE;
    }
    return Math.max(log.getLastCommittedIndex(), storedIndex(voters, log.getFlushIndex()));
  }

  private static long storedIndex(Quorum voters, long forcedIndex) {
    if (voters.needed == 0) {
      return forcedIndex;
    }
    if (voters.followers.length < voters.needed) {
      return RaftLog.INVALID_LOG_INDEX; // a new leader is still creating its appenders
    }
    long[] matched = new long[voters.followers.length];
    for (int i = 0; i < matched.length; i++) {
      matched[i] = voters.followers[i].appender.getFollower().getMatchIndex();
    }
    Arrays.sort(matched);
    return Math.min(forcedIndex, matched[matched.length - voters.needed]);
  }

  /**
   * Returns for how long the majority can do without a follower; at most 0 if it is needed now. The
   * spare followers are those with the highest numbers, because they stand last in an election,
   * which a shorter log would lose.
   */
  long spareNanos(StreamLogAppender follower, RaftConfiguration members, long nowNanos) {
    Quorums current = quorums(members);
    Quorum voters = current.quorums[0];
    long nanos = Long.MAX_VALUE;
    for (int i = 0; current.isSettled && i < voters.followers.length; i++) {
      StreamLogAppender voter = voters.followers[i].appender;
      if (voter == follower) {
        return i < voters.needed ? 0 : nanos;
      }
      if (i < voters.needed) {
        nanos = Math.min(nanos, voter.standsInNanos(follower, nowNanos));
      }
    }
    return 0;
  }

  private Quorums quorums(RaftConfiguration members) {
    Quorums current = quorums;
    Follower[] known = followers;
    if (current == null || current.members != members || current.followers != known) {
      Quorum voters = quorum(known, members.getCurrentPeers());
      boolean isSettled =
          members.getPreviousPeers().isEmpty()
              && members.getPeer(PeerIds.peerId(config.node())) != null
              && voters.followers.length == members.getCurrentPeers().size() - 1;
      current =
          new Quorums(
              members,
              known,
              new Quorum[] {voters, quorum(known, members.getPreviousPeers())},
              isSettled);
      quorums = current;
    }
    return current;
  }

  private static Quorum quorum(Follower[] known, Collection<RaftPeer> members) {
    Follower[] voters =
        Arrays.stream(known)
            .filter(follower -> members.stream().anyMatch(peer -> peer.getId().equals(follower.id)))
            .toArray(Follower[]::new);
    return new Quorum(voters, members.size() / 2);
  }

  private static boolean isGranted(Quorum quorum, long nowNanos) {
    int needed = quorum.needed;
    for (Follower follower : quorum.followers) {
      if (needed == 0) {
        return true;
      }
      if (follower.lease.isValid(nowNanos)) {
        needed--;
      }
    }
    return needed == 0;
  }

  /**
   * Returns the {@link Promise} to ask for. It follows the round trip to the fastest majority, so
   * one slow follower does not delay a failover.
   */
  int neededPromiseMs() {
    Follower[] known = followers;
    RaftServer.Division division = group.division();
    if (division != null && known.length > 0) {
      known = quorums(division.getRaftConf()).quorums[0].followers;
    }
    long now = System.nanoTime();
    long[] roundTrips = new long[known.length];
    for (int i = 0; i < known.length; i++) {
      roundTrips[i] = known[i].lease.roundTripMs(now);
    }
    Arrays.sort(roundTrips);
    long roundTrip = known.length == 0 ? Long.MAX_VALUE : roundTrips[(known.length - 1) / 2];
    return Promise.neededFor(
        roundTrip == Long.MAX_VALUE ? 0 : roundTrip, config.limits().electionTimeoutMinMs());
  }

  /**
   * Returns whether each majority of the old and of the new voters has a node that has forced an
   * entry. A follower that has lost its disk does not count, whatever it has acknowledged.
   */
  boolean hasHolders(RaftPeerId blank, long index) {
    RaftServer.Division division = group.machine().division();
    RaftConfiguration members = division.getRaftConf();
    Set<RaftPeerId> holders = new HashSet<>();
    for (Follower follower : followers) {
      if (!follower.id.equals(blank) && follower.appender.getFollower().getMatchIndex() >= index) {
        holders.add(follower.id);
      }
    }
    if (division.getRaftLog().getFlushIndex() >= index) {
      holders.add(division.getId());
    }
    return Stream.of(members.getCurrentPeers(), members.getPreviousPeers())
        .allMatch(
            voters ->
                voters.stream().filter(voter -> !holders.contains(voter.getId())).count()
                    <= voters.size() / 2);
  }

  /** Returns whether a follower has the log up to an index, and has replied just now. */
  boolean isLevel(RaftPeerId id, long index) {
    long now = System.nanoTime();
    return Arrays.stream(followers)
        .anyMatch(
            follower ->
                follower.id.equals(id)
                    && follower.lease.isValid(now)
                    && follower.appender.getFollower().getMatchIndex() >= index);
  }

  /**
   * Makes Ratis look whether a node that is being added still replies. By itself it looks after a
   * reply of that node, and when the group is idle: under load it would wait for a dead one for
   * ever.
   */
  void checkNewMembers() {
    for (Follower follower : followers) {
      LeaderState leader = follower.appender.getLeaderState();
      FollowerInfo info = follower.appender.getFollower();
      if (leader.isFollowerBootstrapping(info)) {
        leader.onFollowerSuccessAppendEntries(info); // for such a follower it only looks
      }
    }
  }

  /**
   * Ends the addition of listeners, which Ratis does for members only. They would never run, and
   * the next change of the members would wait for them.
   */
  void admit(List<Integer> listeners) {
    for (Follower follower : followers) {
      if (listeners.contains(PeerIds.nodeOf(follower.id))) {
        RatisInternals.setCaughtUp(follower.appender.getFollower());
      }
    }
  }

  /** Returns whether an entry has yet to be sent to some follower. */
  boolean isUnsent(long index) {
    for (Follower follower : followers) {
      if (follower.appender.getFollower().getNextIndex() <= index) {
        return true;
      }
    }
    return false;
  }

  /** See {@link StreamLogAppender#isCatchingUp}. */
  boolean isAnyCatchingUp() {
    return Arrays.stream(followers).anyMatch(follower -> follower.appender.isCatchingUp());
  }

  /** See {@link ClusterStatus.Copy}. */
  List<ClusterStatus.Copy> copies() {
    return Arrays.stream(followers)
        .map(follower -> follower.appender.snapshots().copy())
        .filter(Objects::nonNull)
        .toList();
  }

  /** The current thread has appended an entry of this size to the log. */
  void onProposed(int bytes) {
    for (Follower follower : followers) {
      follower.appender.onProposed(bytes);
    }
  }

  /** Makes each appender look whether a heartbeat is due. */
  void wakeAppenders() {
    for (Follower follower : followers) {
      follower.appender.getEventAwaitForSignal().signal();
    }
  }

  /** Sends the commit index to the followers that do not know it. */
  void announceCommit(long commitIndex) {
    for (Follower follower : followers) {
      follower.appender.acknowledgements().announceCommit(commitIndex);
    }
  }
}
