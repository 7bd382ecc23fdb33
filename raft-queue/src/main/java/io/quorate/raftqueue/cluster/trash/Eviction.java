package io.quorate.raftqueue.cluster.trash;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.trash.TrashEntry;
import io.quorate.raftqueue.catalog.NameFamily;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Chooses the entries that leave the trash of a node. It is a pure function. */
final class Eviction {

  /** A list of all entries must fit into one reply. */
  static final int MAX_ENTRIES = 50_000;

  /** The bound of the entries that programs can make all day. */
  static final int MAX_RECURRING = 10_000;

  /** A queue that is deleted so soon after its first use is a temporary one. */
  private static final long TEMPORARY_MS = TimeUnit.MINUTES.toMillis(10);

  /**
   * Programs delete temporary queues all day, and a node must not grow by that. So many stay of one
   * origin in one virtual host, and beyond them only those of its {@link #RECENT_ACTS}.
   */
  static final int MAX_TEMPORARY = 1_000;

  static final int RECENT_ACTS = 20;

  /** The deletions within such a period are one act, as when a user selects many queues. */
  static final long ACT_MS = 5_000;

  /** An {@link Origin} with the entries of more requests counts as a program. */
  static final int FEW = 10;

  /** What the broker has removed ranks behind all purges, and before the deletions of programs. */
  private static final int BY_BROKER = Integer.MAX_VALUE / 2;

  /** The entries of one user with one cause. */
  private record Origin(Disposal disposal, boolean isTemporary) {
    static Origin of(Part entry) {
      long lifeMs = entry.label().getTimeMs() - entry.summary().getRecord().getQueueCreatedMs();
      return new Origin(
          entry.label().getDisposal(), entry.cause().isDeletion() && lifeMs < TEMPORARY_MS);
    }

    /** Lasting queues are deleted by request only once, however many they are. */
    boolean canRecur() {
      return isTemporary
          || (disposal.getCause() != Disposal.Cause.DELETED
              && disposal.getCause() != Disposal.Cause.VHOST_DELETED);
    }
  }

  /**
   * How entries leave.
   *
   * @param reason empty if their time is up, or another entry has their messages
   * @param keepsAccount whether they stay without their messages, to tell the reason
   */
  record Exit(String reason, boolean keepsAccount) {
    static final Exit NEEDLESS = new Exit("", false);
    static final Exit TEMPORARY = new Exit("the queue was temporary", false);
    static final Exit CROWDED = new Exit("the trash has too many entries", false);
  }

  /**
   * @param rank lower ranks stay first
   * @param isRecurring whether it counts towards {@link #MAX_RECURRING}
   */
  private record Ranked(Part entry, int rank, boolean isRecurring) {}

  private static final Comparator<Part> LATEST_FIRST =
      Comparator.<Part>comparingLong(Part::lastMs)
          .thenComparingLong(Part::number)
          .thenComparingInt(Part::shard)
          .reversed();

  private Eviction() {}

  /**
   * The oldest entries leave first. But those of a program leave before all others, so that it
   * pushes out only its own. An entry that does not fit pushes out none.
   *
   * @param retentionMs an entry whose restore is under way stays twice as long
   * @param heldUpToMs the entries that were made up to this time do not expire
   * @param disk does not bound such an entry. A restore takes space before that of its entry
   *     returns, and must not push out its own rest
   */
  static Map<Exit, List<Part>> choose(
      List<Part> entries,
      long nowMs,
      long retentionMs,
      long heldUpToMs,
      TrashRoom.Limit disk,
      TrashRoom.Limit heap) {
    Map<Exit, List<Part>> leaving = new LinkedHashMap<>();
    BiConsumer<Exit, Part> leave =
        (exit, entry) -> leaving.computeIfAbsent(exit, same -> new ArrayList<>()).add(entry);
    List<Ranked> ranked = rank(entries, nowMs, retentionMs, heldUpToMs, leave);
    long places = placesFor(ranked.size(), MAX_ENTRIES);
    long recurringPlaces =
        placesFor(ranked.stream().filter(Ranked::isRecurring).count(), MAX_RECURRING);
    long diskTaken = 0;
    long heapLeft = heap.bytes();
    for (Ranked next : ranked) {
      TrashSummary summary = next.entry().summary();
      if ((next.isRecurring() && recurringPlaces-- <= 0) || places-- <= 0) {
        leave.accept(Exit.CROWDED, next.entry());
      } else if (!Part.isRestoring(summary)
          && summary.getDiskBytes() > Math.max(0, disk.bytes() - diskTaken)) {
        leave.accept(new Exit(disk.reason(), true), next.entry());
      } else if (summary.getHeapBytes() > heapLeft) {
        leave.accept(new Exit(heap.reason(), summary.getRemaining() > 0), next.entry());
      } else {
        diskTaken += summary.getDiskBytes();
        heapLeft -= summary.getHeapBytes();
      }
    }
    return leaving;
  }

  /** A tenth more leave, so that a busy program does not cause a round each second. */
  private static long placesFor(long entries, int max) {
    return entries > max ? max / 10 * 9 : max;
  }

  private static List<Ranked> rank(
      List<Part> entries,
      long nowMs,
      long retentionMs,
      long heldUpToMs,
      BiConsumer<Exit, Part> leave) {
    Set<Long> arrived =
        entries.stream()
            .filter(
                entry -> !entry.summary().getRecord().getWasMoving() && entry.cause().isDeletion())
            .map(entry -> entry.label().getQueue().getId())
            .collect(Collectors.toSet());
    List<Ranked> ranked = new ArrayList<>();
    Map<Origin, List<Part>> origins = new LinkedHashMap<>();
    for (Part entry : entries) {
      TrashRecord record = entry.summary().getRecord();
      boolean isRestoring = Part.isRestoring(entry.summary());
      if ((nowMs - entry.lastMs()) / (isRestoring ? 2 : 1) >= retentionMs
          && entry.label().getTimeMs() > heldUpToMs) {
        leave.accept(Exit.NEEDLESS, entry);
      } else if (isRestoring) {
        ranked.add(new Ranked(entry, -1, false));
      } else if (record.getWasMoving() && arrived.contains(entry.label().getQueue().getId())) {
        leave.accept(Exit.NEEDLESS, entry);
      } else if (entry.cause().isByBroker()) {
        boolean isRepeated = entry.cause() == TrashEntry.Cause.REPEATED;
        ranked.add(new Ranked(entry, isRepeated ? Integer.MAX_VALUE : BY_BROKER, false));
      } else {
        origins.computeIfAbsent(Origin.of(entry), same -> new ArrayList<>()).add(entry);
      }
    }
    origins.forEach((origin, own) -> rank(origin, own, ranked, leave));
    ranked.sort(Comparator.comparingInt(Ranked::rank).thenComparing(Ranked::entry, LATEST_FIRST));
    return ranked;
  }

  private static void rank(
      Origin origin, List<Part> own, List<Ranked> ranked, BiConsumer<Exit, Part> leave) {
    own.sort(LATEST_FIRST);
    long requests =
        own.stream()
            .filter(entry -> !Part.isRestored(entry.summary()))
            .map(Eviction::requestOf)
            .distinct()
            .count();
    boolean isProgram = requests > FEW;
    List<Part> ordered = isProgram ? alternateFamilies(own) : own;
    Map<Long, Long> recentSince = origin.isTemporary() ? findRecentActs(own) : Map.of();
    Map<Long, Integer> countsByVhost = new HashMap<>();
    for (int i = 0; i < ordered.size(); i++) {
      Part entry = ordered.get(i);
      boolean isSurplus = countsByVhost.merge(vhostOf(entry), 1, Integer::sum) > MAX_TEMPORARY;
      if (isSurplus && actOf(entry) < recentSince.getOrDefault(vhostOf(entry), Long.MIN_VALUE)) {
        leave.accept(Exit.TEMPORARY, entry);
      } else {
        int first = entry.cause().isDeletion() ? BY_BROKER + 1 : 1;
        ranked.add(new Ranked(entry, isProgram ? first + i : 0, isProgram && origin.canRecur()));
      }
    }
  }

  /**
   * Puts the latest entry of each {@link NameFamily} before the second one of any. So a program
   * spares the queue that its user deletes by hand.
   */
  private static List<Part> alternateFamilies(List<Part> latestFirst) {
    Map<String, Integer> counts = new HashMap<>();
    Map<Integer, List<Part>> rounds = new TreeMap<>();
    for (Part entry : latestFirst) {
      int round = counts.merge(NameFamily.of(entry.label().getQueue().getName()), 1, Integer::sum);
      rounds.computeIfAbsent(round, same -> new ArrayList<>()).add(entry);
    }
    return rounds.values().stream().flatMap(List::stream).toList();
  }

  /** The oldest of the {@link #RECENT_ACTS} of each virtual host. */
  private static Map<Long, Long> findRecentActs(List<Part> latestFirst) {
    Map<Long, Set<Long>> acts = new HashMap<>();
    Map<Long, Long> oldest = new HashMap<>();
    for (Part entry : latestFirst) {
      Set<Long> own = acts.computeIfAbsent(vhostOf(entry), same -> new HashSet<>());
      if (own.size() < RECENT_ACTS && own.add(actOf(entry))) {
        oldest.put(vhostOf(entry), actOf(entry));
      }
    }
    return oldest;
  }

  private static long actOf(Part entry) {
    return entry.label().getTimeMs() / ACT_MS;
  }

  /** Virtual hosts that come and go count together, since each has only one act. */
  private static long vhostOf(Part entry) {
    return entry.cause() == TrashEntry.Cause.VHOST_DELETED ? 0 : entry.label().getVhostId();
  }

  /** One request deletes a virtual host, however many queues it has. */
  private static Object requestOf(Part entry) {
    return entry.label().getDisposal().getCause() == Disposal.Cause.VHOST_DELETED
        ? List.of(entry.label().getVhostId(), entry.label().getTimeMs())
        : entry.removal();
  }
}
