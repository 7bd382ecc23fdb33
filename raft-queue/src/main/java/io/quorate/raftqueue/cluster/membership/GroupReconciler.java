package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds and removes the Raft members and listeners of the groups that this node leads, one at a
 * time. Thread-safe.
 */
final class GroupReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(GroupReconciler.class);

  private final int self;
  private final Predicate<Integer> isReachable;

  /** Groups that this node is changing. */
  private final Set<Integer> changing = ConcurrentHashMap.newKeySet();

  GroupReconciler(int self, Predicate<Integer> isReachable) {
    this.self = self;
    this.isReachable = isReachable;
  }

  /** Takes the next step for a group that this node leads, if one is possible. */
  void step(RaftGroup raft, List<Integer> wantedVoters, List<Integer> wantedListeners) {
    List<Integer> voters = raft.status().members();
    if (changing.contains(raft.id()) || voters.isEmpty()) {
      return; // A change is in progress.
    }
    Roles now = new Roles(voters, raft.listeners());
    Roles next = next(raft.id(), self, now, new Roles(wantedVoters, wantedListeners), isReachable);
    if (next == null) {
      return;
    }
    CompletableFuture<Void> change = raft.changeMembers(voters, next.voters(), next.listeners());
    if (next.voters().equals(voters)) {
      track(raft, "replicas without a vote", now.listeners(), next.listeners(), change);
    } else {
      track(raft, "replicas", voters, next.voters(), change);
    }
  }

  /** The nodes that have a replica of a group. */
  record Roles(List<Integer> voters, List<Integer> listeners) {}

  /**
   * The next single change of a group; null if none is possible now.
   *
   * @param self see {@link #nextVoters}
   */
  static @Nullable Roles next(
      int group, int self, Roles now, Roles wanted, Predicate<Integer> isReachable) {
    // In a shard, a listener goes before it is added as a voter, which must catch up before it
    // counts. In the catalog it changes its role in one step, since its node has clients.
    boolean isCatalog = group == RaftGroup.CATALOG;
    List<Integer> listeners = new ArrayList<>(now.listeners());
    if (listeners.removeIf(
        node ->
            !wanted.listeners().contains(node) && !(isCatalog && wanted.voters().contains(node)))) {
      return new Roles(now.voters(), listeners);
    }
    List<Integer> voters = isCatalog ? withoutDeadVoter(self, now, wanted, isReachable) : null;
    if (voters == null) {
      voters = nextVoters(self, now.voters(), wanted.voters(), isReachable);
    }
    if (voters != null) {
      listeners.removeAll(voters);
      for (int node : now.voters()) {
        if (isCatalog && !voters.contains(node) && wanted.listeners().contains(node)) {
          listeners.add(node);
        }
      }
      return new Roles(voters, listeners);
    }
    for (int node : wanted.listeners()) {
      if (!listeners.contains(node) && !now.voters().contains(node) && isReachable.test(node)) {
        listeners.add(node);
        return new Roles(now.voters(), listeners);
      }
    }
    return null;
  }

  /**
   * A dead voter of five goes before its successor comes. Four of six votes would need the
   * successor's if the leader failed, and a listener refuses it until it has learned of the change.
   */
  private static @Nullable List<Integer> withoutDeadVoter(
      int self, Roles now, Roles wanted, Predicate<Integer> isReachable) {
    List<Integer> voters = new ArrayList<>(now.voters());
    Integer dead =
        voters.stream()
            .filter(node -> node != self && !wanted.voters().contains(node))
            .filter(isReachable.negate())
            .findFirst()
            .orElse(null);
    return voters.size() >= Membership.MAX_VOTERS
            && voters.remove(dead)
            && hasMajority(voters, isReachable)
        ? voters
        : null;
  }

  private static boolean hasMajority(List<Integer> voters, Predicate<Integer> isReachable) {
    return voters.stream().filter(isReachable).count() * 2 > voters.size();
  }

  /**
   * The next single change from the present Raft members to the wanted ones; null if none is
   * possible now. No replica is removed before its successor has joined.
   *
   * @param self the leader, which is never removed: {@link LeaderBalancer} transfers its leadership
   *     first. 0 if it may have done so
   */
  static @Nullable List<Integer> nextVoters(
      int self, List<Integer> voters, List<Integer> wanted, Predicate<Integer> isReachable) {
    List<Integer> next = new ArrayList<>(voters);
    if (!voters.containsAll(wanted)) {
      Integer added =
          wanted.stream()
              .filter(node -> !voters.contains(node) && isReachable.test(node))
              .findFirst()
              .orElse(null);
      if (added == null) {
        return null;
      }
      next.add(added);
      return next;
    }
    Integer surplus =
        voters.stream()
            .filter(node -> !wanted.contains(node) && node != self)
            .min(Comparator.comparing(isReachable::test)) // dead nodes first
            .orElse(null);
    return next.remove(surplus) && hasMajority(next, isReachable) ? next : null;
  }

  private void track(
      RaftGroup raft,
      String what,
      List<Integer> from,
      List<Integer> to,
      CompletableFuture<Void> change) {
    String name = Members.groupName(raft.id());
    changing.add(raft.id());
    LOG.info("{}: changing the {} from nodes {} to {}", name, what, from, to);
    change.whenComplete(
        (done, failure) -> {
          changing.remove(raft.id());
          if (failure == null) {
            LOG.info("{}: the {} are on nodes {}", name, what, to);
          } else {
            LOG.info("{}: {} not changed: {}", name, what, failure.getMessage());
          }
        });
  }
}
