package io.quorate.raftqueue.fitness;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which replicas of an unfit node sit out. A replica does so only while the rest of its
 * group is a majority that does better. For one thread.
 *
 * <p>To begin, it takes proof: reports that have arrived since the ailment began, and that do not
 * name the same strain. The mere absence of bad news would not do, since a stall that all nodes
 * share reaches one of them first.
 */
public final class Attendance {

  /** The time for one write after which a disk counts as failed. */
  public static final long DISK_LOST_MS = 60_000;

  /** The time of sitting out after which a node closes the connections of its clients. */
  private static final long TURN_AWAY_MS = 10_000;

  /** Limits of {@link Fitness} after which a group without a leader gets its replica back. */
  private static final int LEADERLESS_LIMITS = 5;

  /**
   * For how long the replica then takes part, whatever ails it. The first time it may leave when
   * there is a leader: the others may only have been slow, and its disk alarm blocks publishers.
   */
  private static final long NEEDED_MS = 30_000;

  /** For how long a node that has sat out may still be catching up. */
  private static final long PROBATION_MS = 30_000;

  /**
   * A group with a replica on this node.
   *
   * @param leader null if this node knows none
   * @param isWorthItsRoom whether the replica should take part on a disk that is low: it needs
   *     little room, or it would free some by catching up
   * @param failed the voters whose replica a defect has stopped
   */
  public record Group(
      int id,
      List<Integer> voters,
      @Nullable Integer leader,
      boolean isWorthItsRoom,
      List<Integer> failed) {

    /** A group without a failed replica. */
    public Group(int id, List<Integer> voters, @Nullable Integer leader, boolean isWorthItsRoom) {
      this(id, voters, leader, isWorthItsRoom, List.of());
    }
  }

  /** The last report of a node that can be reached. */
  public record Heard(FitnessReport report, long receivedMs) {

    /** Pings and pongs each come every 400 ms. */
    private static final long GAP_MS = 900;

    /** Takes the next report. A node cannot know that its network came and went; this one can. */
    public static Heard after(@Nullable Heard last, FitnessReport report, long nowMs) {
      if (last == null || report.incarnation() > last.report.incarnation()) {
        return new Heard(report, nowMs);
      }
      long silentMs = nowMs - last.receivedMs;
      long steadyMs = silentMs > GAP_MS ? 0 : last.report.steadyMs() + silentMs;
      return new Heard(report.withSteadyMs(Math.min(steadyMs, report.steadyMs())), nowMs);
    }
  }

  /** How often a group has got its replica back, and until when it keeps it this time. */
  private record Recall(int count, long untilMs) {
    static final Recall NONE = new Recall(0, Long.MIN_VALUE);
  }

  private final int node;
  private final Fitness fitness;

  /** The groups that are sat out, with the last time at which another node led them. */
  private final Map<Integer, Long> satOut = new HashMap<>();

  /** The groups that have got their replica back. The count is of the present ailment. */
  private final Map<Integer, Recall> recalls = new HashMap<>();

  /** The last time at which this node did not sit out, or only for lack of room. */
  private long servedMs;

  /** The last time at which a replica sat out. */
  private long satOutMs;

  public Attendance(int node, Fitness fitness) {
    this.node = node;
    this.fitness = fitness;
    this.servedMs = fitness.nowMs();
    this.satOutMs = servedMs - FitnessReport.LONG_STEADY_MS;
  }

  /**
   * Decides after an observation of {@link Fitness}.
   *
   * @param groups may be empty while this node is fit
   * @param others by node
   */
  public FitnessReport decide(List<Group> groups, Map<Integer, Heard> others) {
    long nowMs = fitness.nowMs();
    List<Integer> ids = groups.stream().map(Group::id).toList();
    satOut.keySet().retainAll(ids);
    recalls.replaceAll((id, recall) -> ids.contains(id) ? recall : new Recall(0, recall.untilMs()));
    recalls.values().removeIf(recall -> recall.count() == 0 && recall.untilMs() <= nowMs);
    for (Group group : groups) {
      Recall recall = recallOf(group);
      if (group.leader() != null && recall.count() == 1) {
        recalls.put(
            group.id(), new Recall(1, Math.min(recall.untilMs(), nowMs + fitness.limitMs())));
      }
      Long ledMs = satOut.remove(group.id());
      if (ledMs == null ? canLeave(group, others) : canStayOut(group, others)) {
        boolean isLed = group.leader() != null && group.leader() != node;
        long lastLedMs = ledMs == null || isLed ? nowMs : ledMs;
        if (nowMs - lastLedMs < LEADERLESS_LIMITS * fitness.limitMs()) {
          satOut.put(group.id(), lastLedMs);
        } else {
          // Fit nodes may still be unable to elect: one has lost its log, or they are cut apart.
          recalls.put(group.id(), new Recall(recall.count() + 1, nowMs + NEEDED_MS));
        }
      }
    }
    if (!satOut.isEmpty()) {
      satOutMs = nowMs;
    }
    boolean isOnProbation = nowMs - satOutMs < PROBATION_MS;
    if (satOut.isEmpty() || fitness.ailments().equals(Set.of(Ailment.LOW_DISK))) {
      servedMs = nowMs;
    }
    Set<Ailment> strains = fitness.strains();
    if (isOnProbation) {
      // Work that stalls every leader must not be passed round in a circle.
      strains.add(Ailment.STALLED_LOOP);
    }
    return new FitnessReport(fitness.ailments(), strains, satOut.keySet(), isOnProbation)
        .withSteadyMs(Math.min(fitness.steadyMs(), nowMs - satOutMs));
  }

  /** Whether clients should move to other nodes. One that is only low on disk serves them well. */
  public boolean isTurningClientsAway() {
    return fitness.nowMs() - servedMs >= TURN_AWAY_MS;
  }

  /** Whether the node should end. Never while its disk may be the one that all nodes share. */
  public boolean isDiskLost() {
    return isTurningClientsAway() && fitness.diskWaitMs() >= DISK_LOST_MS;
  }

  private Recall recallOf(Group group) {
    return recalls.getOrDefault(group.id(), Recall.NONE);
  }

  private boolean canLeave(Group group, Map<Integer, Heard> others) {
    return recallOf(group).untilMs() <= fitness.nowMs()
        && fitness.acuteSince().entrySet().stream()
            .filter(acute -> isReason(acute.getKey(), group))
            // A node that is low on disk can still help to elect.
            .filter(acute -> acute.getKey() != Ailment.LOW_DISK || group.leader() != null)
            .anyMatch(
                acute ->
                    isMajority(
                        group, others, heard -> isProof(heard, acute.getKey(), acute.getValue())));
  }

  private boolean isProof(Heard heard, Ailment ailment, long sinceMs) {
    if (ailment == Ailment.PAUSES && heard.report().isOnProbation()) {
      return false; // it may still be catching up, and that takes longer than a pause
    }
    // A node that pauses notices a stall of a shared disk late, so it gets one more limit.
    boolean mayPause = outweighsPauses(ailment) && fitness.nowMs() - sinceMs >= fitness.limitMs();
    return heard.receivedMs() >= Math.max(sinceMs, fitness.nowMs() - fitness.limitMs())
        && heard.report().ailments().stream().allMatch(its -> mayPause && its == Ailment.PAUSES)
        && !heard.report().strains().contains(ailment);
  }

  /**
   * Another node that runs low on disk does not bring this replica back. That node still works, and
   * its alarm blocks the publishers, whereas this one may have no room for what it has missed.
   */
  private boolean canStayOut(Group group, Map<Integer, Heard> others) {
    List<Ailment> reasons =
        fitness.ailments().stream().filter(ailment -> isReason(ailment, group)).toList();
    Set<Ailment> tolerated =
        reasons.stream().anyMatch(Attendance::outweighsPauses)
            ? Set.of(Ailment.LOW_DISK, Ailment.PAUSES)
            : Set.of(Ailment.LOW_DISK);
    return !reasons.isEmpty()
        && isMajority(group, others, heard -> tolerated.containsAll(heard.report().ailments()));
  }

  /** Nodes that pause still get work done, whereas such a disk stops the clients of all nodes. */
  private static boolean outweighsPauses(Ailment ailment) {
    return ailment == Ailment.HANGING_DISK || ailment == Ailment.LOW_DISK;
  }

  /** A node that left the catalog would route its clients' messages by old bindings. */
  private static boolean isReason(Ailment ailment, Group group) {
    if (group.id() < 0) {
      return ailment == Ailment.HANGING_DISK;
    }
    return ailment != Ailment.LOW_DISK || !group.isWorthItsRoom();
  }

  /** Whether the other voters that take part and pass a test are a majority of all voters. */
  private boolean isMajority(Group group, Map<Integer, Heard> others, Predicate<Heard> test) {
    int count = 0;
    for (int voter : group.voters()) {
      Heard heard = others.get(voter);
      if (voter != node
          && heard != null
          && !group.failed().contains(voter)
          && !heard.report().groupsSatOut().contains(group.id())
          && test.test(heard)) {
        count++;
      }
    }
    return count > group.voters().size() / 2;
  }
}
