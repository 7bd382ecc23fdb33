package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.Release;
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
  void step(RaftGroup raft, List<Integer> wantedVoters, List<Integer> wantedListeners, int level) {
    List<Integer> voters = raft.status().members();
    if (changing.contains(raft.id()) || voters.isEmpty()) {
      return; // A change is in progress.
    }
    Roles now = new Roles(voters, raft.listeners());
    Roles wanted = new Roles(wantedVoters, wantedListeners);
    Roles replaced =
        raft.id() != RaftGroup.CATALOG && level >= Release.LEVEL_2
            ? replaceDeadVoter(self, now, wantedVoters, isReachable)
            : null;
    Roles next = replaced != null ? replaced : next(raft.id(), self, now, wanted, isReachable);
    if (next == null) {
      return;
    }
    CompletableFuture<Void> change = raft.changeMembers(voters, next.voters(), next.listeners());
    if (next.voters().equals(voters)) {
      track(raft, "replicas without a vote", now.listeners(), next.listeners(), change);
    } else {
      CompletableFuture<Void> tracked = track(raft, "replicas", voters, next.voters(), change);
      if (replaced != null && next.voters().size() < voters.size()) {
        // The shard lacks a voter until the next step, so that does not wait for the next second.
        tracked.thenRunAsync(() -> step(raft, wantedVoters, wantedListeners, level));
      }
    }
  }

  /** The nodes that have a replica of a group. */
  record Roles(List<Integer> voters, List<Integer> listeners) {}

  /**
   * The next step that replaces a dead voter of a shard; null if {@link #next} decides. As a fourth
   * voter, the successor would be needed for each majority. So it gets its copy as a listener, then
   * the dead voter goes, and then the successor gets its vote.
   */
  static @Nullable Roles replaceDeadVoter(
      int self, Roles now, List<Integer> wanted, Predicate<Integer> isReachable) {
    List<Integer> voters = new ArrayList<>(now.voters());
    List<Integer> listeners = new ArrayList<>(now.listeners());
    Integer successor =
        wanted.stream()
            .filter(node -> !voters.contains(node) && isReachable.test(node))
            .max(Comparator.comparing(listeners::contains))
            .orElse(null);
    if (successor == null) {
      return null;
    }
    if (voters.size() % 2 == 0) { // one more voter does not raise the majority
      voters.add(successor);
      return listeners.remove(successor) ? new Roles(voters, listeners) : null;
    }
    Integer dead = findDeadVoter(self, voters, wanted, isReachable);
    if (dead == null || voters.stream().filter(isReachable).count() != voters.size() / 2 + 1) {
      return null;
    }
    if (listeners.contains(successor)) {
      voters.remove(dead);
    } else {
      listeners.add(successor);
    }
    return new Roles(voters, listeners);
  }

  private static @Nullable Integer findDeadVoter(
      int self, List<Integer> voters, List<Integer> wanted, Predicate<Integer> isReachable) {
    return voters.stream()
        .filter(node -> node != self && !wanted.contains(node) && !isReachable.test(node))
        .findFirst()
        .orElse(null);
  }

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
   * successor's if the leader failed, and a listener of 0.2.0 refuses it until it has learned of
   * the change.
   */
  private static @Nullable List<Integer> withoutDeadVoter(
      int self, Roles now, Roles wanted, Predicate<Integer> isReachable) {
    List<Integer> voters = new ArrayList<>(now.voters());
    Integer dead = findDeadVoter(self, voters, wanted.voters(), isReachable);
    return voters.size() >= Membership.MAX_VOTERS
            && voters.remove(dead)
            && hasMajority(voters, isReachable)
        ? voters
        : null;
  }

  static boolean hasMajority(List<Integer> voters, Predicate<Integer> isReachable) {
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

  private CompletableFuture<Void> track(
      RaftGroup raft,
      String what,
      List<Integer> from,
      List<Integer> to,
      CompletableFuture<Void> change) {
    String name = Members.groupName(raft.id());
    changing.add(raft.id());
    LOG.info("{}: changing the {} from nodes {} to {}", name, what, from, to);
    return change.whenComplete(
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
