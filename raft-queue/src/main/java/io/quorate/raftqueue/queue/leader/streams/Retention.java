package io.quorate.raftqueue.queue.leader.streams;

import io.quorate.link.v1.RemovalCount;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Retain;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.LimitHistory;
import io.quorate.raftqueue.queue.StreamExits;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.StreamState;
import io.quorate.raftqueue.stream.Surplus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which segments of a stream are deleted. Segments are closed at an eighth of each limit,
 * so a stream exceeds its limits by about that much. A larger segment from before a limit is
 * shortened. It looks after an append, after a change of the settings, and when a segment is due: a
 * stream without either lets its group sleep.
 */
public final class Retention {
  private static final int PARTS = 8;

  // Tiny limits must not cost a file and an entry for each record.
  private static final long MIN_SEGMENT_BYTES = 4 << 10;
  private static final long MIN_INTERVAL_MS = 1_000;

  private final StreamLeader leader;
  private final LeaderContext context;
  private final SplitSearch search;

  /** Whether a decision is in the log and not applied. */
  private boolean isProposed;

  /** When the next timer ends, in milliseconds since 1970. */
  private long timerAtMs = Long.MAX_VALUE;

  private Timer timer = Timer.NONE;

  Retention(StreamLeader leader) {
    this.leader = leader;
    this.context = leader.context;
    this.search = new SplitSearch(leader);
  }

  /** The stream is being created: its first segment has the right size too. */
  void begin() {
    long segmentBytes = segmentBytes(leader.settings());
    if (segmentBytes != StreamState.SEGMENT_BYTES) {
      propose(StreamCut.NONE, segmentBytes, false);
    }
  }

  void check() {
    StreamState stream = leader.stream();

    if (stream == null || isProposed || !leader.admits(Act.MAINTAIN)) {
      return;
    }
    long now = context.clusterTimeMs();
    Turn turn = leader.beginTurn();
    QueueSettings limits = turn.settings();
    if (limits.isHeld()) {
      return;
    }
    StreamCut cut = StreamCut.keepingAll(stream);
    if (firstKept(stream, limits, now) > stream.firstOffset()
        || search.restAfter(surplus(stream, limits, now)) != null) {
      if (!turn.requireLease()) {
        return;
      }
      cut = StreamCut.byLimits(stream, search, turn, now);
      leader.recorded().recordLimits(limits);
      if (leader.recorded().hasLimits()) { // else its declaration has held for all its records
        leader.recorded().recordLabel();
      }
    }
    List<Segment> segments = stream.segments();

    long untilClose =
        stream.isLastOpen() && limits.maxAgeMs() != QueueSettings.UNLIMITED
            ? segmentMs(limits) - age(segments.get(segments.size() - 1).firstTimeMs(), now)
            : Long.MAX_VALUE;
    if (cut.firstOffset() > stream.firstOffset()
        || cut.rest() != null
        || untilClose <= 0
        || stream.segmentBytes() != segmentBytes(limits)) {
      propose(cut, segmentBytes(limits), untilClose <= 0);
      return;
    }
    Surplus surplus = surplus(stream, limits, now);
    if (surplus != null) {
      search.begin(surplus);
    }
    if (!segments.isEmpty() && limits.maxAgeMs() != QueueSettings.UNLIMITED) {
      long untilDeletion = limits.maxAgeMs() - age(segments.get(0).lastTimeMs(), now);
      long untilSurplus =
          surplus == null ? untilOverdue(segments.get(0), limits, now) : Long.MAX_VALUE;
      checkAfter(Math.min(untilClose, Math.min(untilDeletion, untilSurplus)), now);
    }
  }

  /** Null unless the stream exceeds a limit by more than a segment of the present size explains. */
  static @Nullable Surplus surplus(StreamState stream, QueueSettings limits, long now) {
    return surplus(stream.firstClosed(), stream.bytes(), limits, now);
  }

  private static @Nullable Surplus surplus(
      @Nullable Segment first, long streamBytes, QueueSettings limits, long now) {
    long bytes = streamBytes - limits.maxBytes();
    boolean hasMaxAge = limits.maxAgeMs() != QueueSettings.UNLIMITED;
    return first != null
            && (bytes > segmentBytes(limits)
                || (hasMaxAge && untilOverdue(first, limits, now) <= 0))
        ? new Surplus(first, bytes, hasMaxAge ? now - limits.maxAgeMs() : Long.MIN_VALUE)
        : null;
  }

  /** What other limits would remove at once. It reads no file, so it estimates a shortening. */
  static List<RemovalCount.Part> forecast(
      StreamState stream, QueueSettings limits, LimitHistory history, long now) {
    long first = Math.max(stream.firstOffset(), firstKept(stream, limits, now));
    long bytes = 0;
    for (Segment segment : stream.segments()) {
      bytes += segment.nextOffset() <= first ? segment.bytes() : 0;
    }
    Surplus surplus = surplus(stream.segmentFrom(first), stream.bytes() - bytes, limits, now);
    long end = first;
    if (surplus != null) {
      Segment segment = surplus.segment();
      long records = segment.nextOffset() - segment.firstOffset();
      long shortened = Math.min(records - 1, (long) Math.ceil(records * surplus.share()));
      end = Math.max(first, segment.firstOffset() + shortened);
      bytes += (long) (segment.bytes() * surplus.share());
    }
    long all = end - stream.firstOffset();
    long early =
        StreamExits.findEarly(stream, history, end, now).stream()
            .mapToLong(one -> one.before() - one.from())
            .sum();
    long earlyBytes = early == 0 ? 0 : (long) ((double) early / all * bytes);
    RemovalCount.Part.Builder part =
        RemovalCount.Part.newBuilder()
            .setRule(RemovalCount.Rule.RETENTION)
            .setIsEstimate(end > first);
    return List.of(
        part.setMessages(early).setBytes(earlyBytes).build(),
        part.setMessages(all - early).setBytes(bytes - earlyBytes).setIsAskedFor(true).build());
  }

  /** By then a segment would be deleted if it had been closed under these limits. */
  private static long untilOverdue(Segment segment, QueueSettings limits, long now) {
    long untilTooOld = limits.maxAgeMs() - age(segment.firstTimeMs(), now);
    return untilTooOld + Math.min(segmentMs(limits), Long.MAX_VALUE - limits.maxAgeMs());
  }

  private static long segmentMs(QueueSettings limits) {
    return Math.max(MIN_INTERVAL_MS, limits.maxAgeMs() / PARTS);
  }

  /** Whether {@link #check} would decide something, now or when a timer ends. */
  public static boolean hasWork(StreamState stream, QueueSettings limits) {
    return stream.segmentBytes() != segmentBytes(limits)
        || (limits.maxAgeMs() != QueueSettings.UNLIMITED && !stream.segments().isEmpty())
        || surplus(stream, limits, 0) != null
        || firstKept(stream, limits, 0) > stream.firstOffset();
  }

  boolean isBusy() {
    return isProposed || search.isSearching();
  }

  static long firstKept(StreamState stream, QueueSettings limits, long now) {
    return stream.firstKept(limits.maxBytes(), limits.maxAgeMs(), now);
  }

  private static long age(long timeMs, long now) {
    return Math.max(0, now - timeMs);
  }

  private static long segmentBytes(QueueSettings limits) {
    return Math.max(
        MIN_SEGMENT_BYTES, Math.min(StreamState.SEGMENT_BYTES, limits.maxBytes() / PARTS));
  }

  private void propose(StreamCut cut, long segmentBytes, boolean close) {
    Retain.Builder retain =
        Retain.newBuilder()
            .setFirstOffset(cut.firstOffset())
            .setSegmentBytes(segmentBytes)
            .setClose(close)
            .setIsByLimits(true);
    Segment rest = cut.rest();
    if (rest != null) {
      retain.setRest(rest.toRecord());
    }
    isProposed = true;
    context.append(Operation.newBuilder().setRetain(retain.setQueueId(leader.id())));
  }

  private void checkAfter(long wantedMs, long now) {
    long delayMs = Math.max(MIN_INTERVAL_MS, Math.min(Timer.MAX_DELAY_MS, wantedMs));
    long atMs = now + delayMs;
    if (atMs >= timerAtMs) {
      return;
    }
    timerAtMs = atMs;
    timer.cancel();
    timer =
        leader.schedule(
            () -> {
              timerAtMs = Long.MAX_VALUE;
              check();
            },
            delayMs);
  }

  /**
   * A cut of the stream was applied, so the next one may be proposed. An operator's trim also ends
   * the wait. The same cut may then be proposed twice, which changes nothing.
   */
  void onCutApplied() {
    isProposed = false;
  }
}
