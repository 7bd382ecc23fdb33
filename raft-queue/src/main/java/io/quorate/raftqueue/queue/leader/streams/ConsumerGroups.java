package io.quorate.raftqueue.queue.leader.streams;

import io.quorate.link.v1.MemberState;
import io.quorate.link.v1.MemberState.Role;
import io.quorate.link.v1.StreamReply;
import io.quorate.link.v1.Turn;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The groups of one stream, and whose turn it is in each. That follows from the members alone and
 * is computed again after each change, so no lost event can leave a group without an active member.
 *
 * <p>Invariant: a member is activated or resumed only while all others of its group are waiting.
 */
final class ConsumerGroups {
  private static final class Member {
    final Consumer consumer;
    final long rank;
    Role role;

    Member(Consumer consumer, long rank, Role role) {
      this.consumer = consumer;
      this.rank = rank;
      this.role = role;
    }

    boolean is(FrontendSession frontend, long id) {
      return consumer.id() == id && consumer.frontend().session().equals(frontend.session());
    }

    boolean claimsTurn() {
      return role == Role.ACTIVE || role == Role.PAUSED;
    }
  }

  private static final Comparator<Member> BY_JOINING =
      Comparator.<Member>comparingLong(member -> member.rank)
          .thenComparingInt(member -> member.consumer.frontend().node())
          .thenComparingLong(member -> member.consumer.id());

  /** By name; none is empty. */
  private final Map<String, List<Member>> groups = new HashMap<>();

  private final Set<String> changed = new LinkedHashSet<>();

  /**
   * Returns the rank of a new member. The time puts it behind those whose nodes are away.
   *
   * @param nowMs the time of the cluster
   */
  long join(Consumer consumer, long nowMs) {
    List<Member> group = group(consumer);
    long rank = group.isEmpty() ? nowMs : Math.max(nowMs, group.get(group.size() - 1).rank + 1);
    add(new Member(consumer, rank, Role.WAITING));
    return rank;
  }

  /**
   * @param isLate whether this leader may have given turns already. A member that it has not known
   *     as active then begins anew, since another may have read on meanwhile
   */
  void handOver(Consumer consumer, boolean isLate) {
    MemberState state = consumer.member();
    Member member = new Member(consumer, state.getRank(), state.getRole());
    if (member.claimsTurn()) {
      member.role = Role.PAUSED;
      boolean hasKeptTurn =
          !isLate
              || group(consumer).stream()
                  .anyMatch(
                      known -> known.is(consumer.frontend(), consumer.id()) && known.claimsTurn());
      if (consumer.cancelled || !hasKeptTurn) {
        deactivate(member);
      }
    }
    add(member);
  }

  private void add(Member member) {
    String name = member.consumer.member().getGroup();
    List<Member> group = groups.computeIfAbsent(name, key -> new ArrayList<>());
    group.add(member);
    group.sort(BY_JOINING);
    changed.add(name);
  }

  void remove(Consumer consumer) {
    String name = consumer.member().getGroup();
    List<Member> group = groups.get(name);
    if (group != null && group.removeIf(member -> member.consumer == consumer)) {
      changed.add(name);
      if (group.isEmpty()) {
        groups.remove(name);
        changed.remove(name);
      }
    }
  }

  void onSteppedDown(Consumer consumer) {
    for (Member member : group(consumer)) {
      if (member.consumer == consumer && member.role == Role.STEPPING_DOWN) {
        member.role = Role.WAITING;
        changed.add(consumer.member().getGroup());
      }
    }
  }

  private List<Member> group(Consumer consumer) {
    return groups.getOrDefault(consumer.member().getGroup(), List.of());
  }

  /** Gives and takes the turns in the groups that have changed. Needs the lease. */
  void giveTurns(Function<String, @Nullable Long> storedOffsets) {
    for (String name : changed) {
      giveTurn(groups.getOrDefault(name, List.of()), storedOffsets.apply(name));
    }
    changed.clear();
  }

  private static void giveTurn(List<Member> group, @Nullable Long storedOffset) {
    List<Member> staying = group.stream().filter(member -> !member.consumer.cancelled).toList();
    if (staying.isEmpty()) {
      return;
    }
    Member due = staying.get(staying.get(0).consumer.member().getPartition() % staying.size());
    // Of two that earlier leaders have activated, it is not known which has read further.
    boolean isContested = group.stream().filter(Member::claimsTurn).count() > 1;
    for (Member member : group) {
      if (member.claimsTurn() && (member != due || isContested)) {
        deactivate(member);
      }
    }
    if (group.stream().anyMatch(member -> member != due && member.role != Role.WAITING)) {
      return;
    }
    if (due.role == Role.WAITING) {
      Turn.Builder turn = Turn.newBuilder().setChange(Turn.Change.ACTIVATED);
      tell(due, Role.ACTIVE, storedOffset == null ? turn : turn.setStoredOffset(storedOffset));
    } else if (due.role == Role.PAUSED) {
      tell(due, Role.ACTIVE, Turn.newBuilder().setChange(Turn.Change.RESUMED));
    }
  }

  private static void deactivate(Member member) {
    tell(member, Role.STEPPING_DOWN, Turn.newBuilder().setChange(Turn.Change.DEACTIVATED));
  }

  private static void tell(Member member, Role role, Turn.Builder turn) {
    member.role = role;
    member.consumer.frontend().tell(turn.setConsumer(member.consumer.id()));
  }

  List<StreamReply.Member> describe() {
    return groups.values().stream()
        .flatMap(List::stream)
        .map(
            member ->
                StreamReply.Member.newBuilder()
                    .setGroup(member.consumer.member().getGroup())
                    .setNode(member.consumer.frontend().node())
                    .setConsumer(member.consumer.id())
                    .setIsActive(member.role != Role.WAITING)
                    .build())
        .toList();
  }
}
