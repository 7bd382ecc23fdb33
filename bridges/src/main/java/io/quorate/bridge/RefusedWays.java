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
 * The messages that wait while others pass, by their {@link Destination.Way}. Only the first
 * message of a way is sent again, and only one such trial runs at a time. For the loop.
 */
final class RefusedWays {
  private static final long FIRST_PAUSE_MS = 125;
  private static final long MAX_PAUSE_MS = 1_000;

  /** Where each trial can put one more copy into the queues that have room. */
  private static final long MAX_COPYING_PAUSE_MS = 300_000;

  /** Between the trials of different ways, which often end at the same full queue. */
  private static final long MAX_GAP_MS = 30_000;

  private static final class Line {
    final Destination.Way way;
    final PriorityQueue<Parcel> parcels = new PriorityQueue<>(Parcel.ORDER);
    long pauseMs = FIRST_PAUSE_MS;
    long dueMs;

    Line(Destination.Way way, long nowMs) {
      this.way = way;
      this.dueMs = nowMs + pauseMs;
    }
  }

  private record Trial(Line line, Parcel parcel) {}

  private final Map<Destination.Way, Line> lines = new LinkedHashMap<>();
  private @Nullable Trial trial;
  private long gapMs = FIRST_PAUSE_MS;
  private long nextTrialMs = Long.MIN_VALUE;
  private int size;
  private String reason = "";

  int size() {
    return size;
  }

  /** Empty if no way is refused. */
  String reason() {
    return lines.isEmpty() ? "" : reason;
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
    trial = null;
    add(line, parcel);

    line.pauseMs = Math.min(mayCopy ? MAX_COPYING_PAUSE_MS : MAX_PAUSE_MS, 4 * line.pauseMs);
    line.dueMs = nowMs + line.pauseMs;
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
    size--;
    trial = new Trial(line, line.parcels.remove());
    return trial.parcel;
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

  void drainTo(Collection<Parcel> all) {
    lines.values().forEach(line -> all.addAll(line.parcels));
    lines.clear();
    trial = null;
    size = 0;
  }
}
