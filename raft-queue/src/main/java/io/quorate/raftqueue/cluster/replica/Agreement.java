package io.quorate.raftqueue.cluster.replica;

import io.quorate.link.v1.ReplicaChecksums;
import io.quorate.link.v1.ReplicaChecksums.Phase;
import io.quorate.raftqueue.raft.Checksums.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What one replica concludes from the checksums of all replicas of its group. Not thread-safe. */
final class Agreement {
  /** Idle nodes report rarely, and what a replica has applied stays true. */
  static final long REPORT_LIFE_MS = 12_000;

  /** A replica gives up its files only while the others are known to run. */
  static final long RECENT_MS = 3_000;

  /** Within this time a replica that a majority contradicts has stopped, also on an idle node. */
  static final long UNDECIDED_MS = 15_000;

  /** Most members have the same sum at an index, and this replica has another one. */
  record Verdict(long index, List<Integer> majority) {}

  private record Heard(ReplicaChecksums report, long timeMs) {}

  private record Difference(long index, long sinceMs) {}

  private final int self;

  // By node.
  private final Map<Integer, Heard> heard = new TreeMap<>();
  private final Map<Integer, Difference> differences = new TreeMap<>();

  Agreement(int self) {
    this.self = self;
  }

  /** Takes the latest report of another node. */
  void hear(int node, ReplicaChecksums report, long timeMs) {
    heard.put(node, new Heard(report, timeMs));
  }

  /** Compares this replica with the others. Returns null unless it has to stop. */
  @Nullable Verdict compare(ReplicaChecksums own, long nowMs) {
    // A replica that is behind knows the members of the past.
    ReplicaChecksums newest =
        Stream.concat(serving(nowMs - REPORT_LIFE_MS).values().stream(), Stream.of(own))
            .max(Comparator.comparing(Agreement::applied))
            .orElseThrow();
    List<Integer> members = newest.getMembersList();
    if (members.isEmpty()) {
      return null;
    }
    Set<Integer> holders = new HashSet<>(members);
    holders.addAll(newest.getListenersList());
    heard.keySet().retainAll(holders);
    if (own.getPhase() == Phase.STOPPED || !holders.contains(self)) {
      differences.clear();
      return null;
    }
    Map<Integer, ReplicaChecksums> others = serving(nowMs - REPORT_LIFE_MS);
    differences.keySet().retainAll(holders);
    out().forEach(differences::remove);
    others.forEach((node, other) -> noteDifference(node, own, other, nowMs));
    others.keySet().retainAll(members);
    return differences.isEmpty() ? null : findVerdict(own, others, members.size());
  }

  /** Under load, two reports may share only an index from before the difference. */
  private void noteDifference(int node, ReplicaChecksums own, ReplicaChecksums other, long nowMs) {
    own.getSumsMap().keySet().stream()
        .filter(other::containsSums)
        .max(Long::compare)
        .ifPresent(
            index -> {
              Difference known = differences.get(node);
              if (own.getSumsOrThrow(index) != other.getSumsOrThrow(index)) {
                differences.putIfAbsent(node, new Difference(index, nowMs));
              } else if (known != null && index >= known.index()) {
                differences.remove(node);
              }
            });
  }

  private static @Nullable Verdict findVerdict(
      ReplicaChecksums own, Map<Integer, ReplicaChecksums> voters, int members) {
    for (long index : new TreeSet<>(own.getSumsMap().keySet())) {
      Map<Long, List<Integer>> nodesBySum = new HashMap<>();
      voters.forEach(
          (node, other) -> {
            if (other.containsSums(index)) {
              nodesBySum
                  .computeIfAbsent(other.getSumsOrThrow(index), sum -> new ArrayList<>())
                  .add(node);
            }
          });
      nodesBySum.remove(own.getSumsOrThrow(index));
      for (List<Integer> nodes : nodesBySum.values()) {
        // The only member of a group is no better witness than its listener.
        if (nodes.size() > 1 && 2 * nodes.size() > members) {
          return new Verdict(index, nodes);
        }
      }
    }
    return null;
  }

  /**
   * Returns what this stopped replica waits for, or null if it may be rebuilt now.
   *
   * <p>A majority must know that it has stopped. Two such majorities share a member, so of two
   * stopped replicas at least one learns of the other. The lower node goes first, once the higher
   * one has shown that it waits.
   *
   * @param logged the end of this replica's log. A member that has applied this entry or one of a
   *     later term has all committed entries of that log
   */
  @Nullable String findObstacle(Position logged, long nowMs) {
    Map<Integer, ReplicaChecksums> witnesses = serving(nowMs - RECENT_MS);
    witnesses
        .values()
        .removeIf(
            one ->
                one.getSitsOut()
                    || !one.getKnownOutList().contains(self)
                    || applied(one).compareTo(logged) < 0);
    List<Integer> members =
        witnesses.values().stream()
            .filter(ReplicaChecksums::getLeads)
            .max(Comparator.comparing(Agreement::applied))
            .map(ReplicaChecksums::getMembersList)
            .orElse(List.of());
    witnesses.keySet().retainAll(members);
    if (2 * witnesses.size() <= members.size()) {
      return "a leader and a majority that have all its entries";
    }
    Set<Integer> rivals = new TreeSet<>(out());
    witnesses.values().forEach(witness -> rivals.addAll(witness.getKnownOutList()));
    rivals.remove(self);
    for (int rival : rivals) {
      if (rival < self || !isYielding(rival)) {
        return "the replica on node " + rival;
      }
    }
    return null;
  }

  private boolean isYielding(int node) {
    Heard last = heard.get(node);
    return last != null
        && last.report().getPhase() == Phase.STOPPED
        && last.report().getKnownOutList().contains(self);
  }

  /** The other nodes whose replicas did not serve at their last report, however old it is. */
  List<Integer> out() {
    return heard.entrySet().stream()
        .filter(one -> one.getValue().report().getPhase() != Phase.SERVING)
        .map(Map.Entry::getKey)
        .toList();
  }

  boolean isSilent(int node, long nowMs) {
    Heard last = heard.get(node);
    return last == null || nowMs - last.timeMs() > RECENT_MS;
  }

  /** The nodes whose replicas differ from this one, while no majority has stopped either. */
  List<Integer> undecided(long nowMs) {
    return differences.entrySet().stream()
        .filter(one -> nowMs - one.getValue().sinceMs() >= UNDECIDED_MS)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The highest index that another replica has applied, if one has reported lately. */
  OptionalLong newestIndex(long nowMs) {
    return serving(nowMs - REPORT_LIFE_MS).values().stream()
        .mapToLong(ReplicaChecksums::getIndex)
        .max();
  }

  boolean isCalm() {
    return differences.isEmpty() && out().isEmpty();
  }

  private Map<Integer, ReplicaChecksums> serving(long sinceMs) {
    Map<Integer, ReplicaChecksums> reports = new TreeMap<>();
    heard.forEach(
        (node, last) -> {
          if (last.timeMs() >= sinceMs && last.report().getPhase() == Phase.SERVING) {
            reports.put(node, last.report());
          }
        });
    return reports;
  }

  private static Position applied(ReplicaChecksums report) {
    return new Position(report.getTerm(), report.getIndex());
  }
}
