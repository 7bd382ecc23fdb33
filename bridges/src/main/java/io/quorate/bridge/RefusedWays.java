package io.quorate.bridge;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The messages that wait while others pass, by their {@link Destination.Way}. The first message of
 * a way is sent again, and only one such trial runs at a time. For the loop.
 *
 * <p>Only a publish shows whether all queues of a remote exchange have room, and it leaves a copy
 * in those that have. So the pauses of the first message grow without end there. During a long
 * pause later messages go ahead as scouts, each once.
 */
final class RefusedWays {
  private static final long FIRST_PAUSE_MS = 125;
  private static final long MAX_PAUSE_MS = 1_000;

  private static final long SCOUT_PAUSE_MS = 300_000;

  /** Between the trials of different ways, which often end at the same full queue. */
  private static final long MAX_GAP_MS = 30_000;

  private static final class Line {
    final Destination.Way way;
    final PriorityQueue<Parcel> parcels = new PriorityQueue<>(Parcel.ORDER);
    long pauseMs = FIRST_PAUSE_MS;
    long dueMs;

    /** When the first message is due; before that, a trial takes a scout. */
    long firstDueMs;

    int scouts;

    Line(Destination.Way way, long nowMs) {
      this.way = way;
      this.dueMs = nowMs + pauseMs;
      this.firstDueMs = dueMs;
    }
  }

  private record Trial(Line line, Parcel parcel, boolean isScout) {}

  private final Map<Destination.Way, Line> lines = new LinkedHashMap<>();
  private @Nullable Trial trial;
  private long gapMs = FIRST_PAUSE_MS;
  private long nextTrialMs = Long.MIN_VALUE;
  private long drainedMs;
  private int size;
  private String reason = "";

  int size() {
    return size;
  }

  /** Empty if no way is refused. */
  String reason() {
    return size == 0 && trial == null ? "" : reason;
  }

  boolean isTrial(Parcel parcel) {
    return trial != null && trial.parcel == parcel;
  }

  /** Returns whether the message has to wait behind a refused one, and then keeps it. */
  boolean holdBack(Parcel parcel) {
    Line line = lines.isEmpty() || isTrial(parcel) ? null : lines.get(parcel.way);
    if (line != null) {
      add(line, parcel);
    }
    return line != null;
  }

  private void add(Line line, Parcel parcel) {
    line.parcels.add(parcel);
    size++;
  }

  void onRefused(Parcel parcel, String why, boolean mayCopy, long nowMs) {
    reason = why;
    if (trial == null || trial.parcel != parcel) {
      add(
          lines.computeIfAbsent(Objects.requireNonNull(parcel.way), way -> new Line(way, nowMs)),
          parcel);
      return;
    }
    Line line = trial.line;
    if (trial.isScout && mayCopy) {
      line.scouts++;
    } else {
      long longer = (line.pauseMs < SCOUT_PAUSE_MS ? 4 : 2) * line.pauseMs;
      line.pauseMs = mayCopy ? longer : Math.min(MAX_PAUSE_MS, longer);
      line.firstDueMs = nowMs + line.pauseMs;
    }
    trial = null;
    add(line, parcel);
    line.dueMs = Math.min(line.firstDueMs, nowMs + SCOUT_PAUSE_MS);
    gapMs = mayCopy ? Math.min(MAX_GAP_MS, 4 * gapMs) : FIRST_PAUSE_MS;
    nextTrialMs = nowMs + gapMs;
  }

  /** Hands out the message that is to be sent again now, if there is one. */
  @Nullable Parcel beginTrial(long nowMs) {
    if (trial != null || lines.isEmpty() || nowMs < nextTrialMs) {
      return null;
    }
    Line line = Collections.min(lines.values(), Comparator.comparingLong(one -> one.dueMs));
    if (nowMs < line.dueMs) {
      nextTrialMs = Math.min(line.dueMs, nowMs + FIRST_PAUSE_MS);
      return null;
    }
    boolean isScout = nowMs < line.firstDueMs;
    Parcel next =
        isScout
            ? line.parcels.stream()
                .sorted(Parcel.ORDER)
                .skip(1L + line.scouts)
                .findFirst()
                .orElse(null)
            : line.parcels.peek();
    if (next != null) {
      line.parcels.remove(next);
      size--;
      trial = new Trial(line, next, isScout);
    } else if (line.parcels.isEmpty() && nowMs - drainedMs >= MAX_GAP_MS) {
      lines.remove(line.way);
    } else {
      line.dueMs = nowMs + MAX_PAUSE_MS;
    }
    return next;
  }

  /** The trial was not refused again. Hands out the messages behind it. */
  Collection<Parcel> endTrial() {
    Line line = Objects.requireNonNull(trial).line;
    trial = null;
    gapMs = FIRST_PAUSE_MS;
    lines.remove(line.way);
    size -= line.parcels.size();
    return line.parcels;
  }

  /** A long pause stays in force, or each redelivery would begin the quick trials again. */
  void drainTo(Collection<Parcel> all, long nowMs) {
    for (Line line : lines.values()) {
      all.addAll(line.parcels);
      line.parcels.clear();
    }
    lines.values().removeIf(line -> line.pauseMs <= MAX_PAUSE_MS);
    drainedMs = nowMs;
    trial = null;
    size = 0;
  }
}
