package io.quorate.raftqueue.cluster.membership;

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
    List<Integer> listeners = raft.listeners();
    List<Integer> kept = listeners.stream().filter(wantedListeners::contains).toList();
    List<Integer> next = nextVoters(self, voters, wantedVoters, isReachable);
    // A listener goes before it can be added as a voter, which must catch up before it counts.
    if (kept.size() < listeners.size()) {
      track(raft, "standby replicas", listeners, kept, raft.changeListeners(kept));
    } else if (next != null) {
      track(raft, "replicas", voters, next, raft.changeMembers(voters, next));
    } else {
      wantedListeners.stream()
          .filter(node -> !listeners.contains(node) && !voters.contains(node))
          .filter(isReachable)
          .findFirst()
          .ifPresent(
              node -> {
                List<Integer> more = new ArrayList<>(listeners);
                more.add(node);
                track(raft, "standby replicas", listeners, more, raft.changeListeners(more));
              });
    }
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
    return next.remove(surplus) && next.stream().filter(isReachable).count() * 2 > next.size()
        ? next
        : null;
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
