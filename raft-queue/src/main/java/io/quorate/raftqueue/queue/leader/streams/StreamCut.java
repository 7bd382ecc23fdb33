package io.quorate.raftqueue.queue.leader.streams;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.StreamState;
import org.jspecify.annotations.Nullable;

/** Where a stream is to begin. A cut that removes records needs a {@link Turn} with the lease. */
final class StreamCut {
  static final StreamCut NONE = new StreamCut(0, null);

  private final long firstOffset;
  private final @Nullable Segment rest;

  private StreamCut(long firstOffset, @Nullable Segment rest) {
    this.firstOffset = firstOffset;
    this.rest = rest;
  }

  static StreamCut keepingAll(StreamState stream) {
    return new StreamCut(stream.firstOffset(), null);
  }

  static StreamCut byLimits(StreamState stream, SplitSearch search, Turn turn, long now) {
    QueueSettings limits = turn.settings();
    long first = Retention.firstKept(stream, limits, now);
    Segment rest =
        first > stream.firstOffset()
            ? null
            : search.restAfter(Retention.surplus(stream, limits, now));
    return new StreamCut(rest == null ? first : rest.firstOffset(), rest);
  }

  /** What stays of the first segment; null if only whole segments go. */
  @Nullable Segment rest() {
    return rest;
  }

  long firstOffset() {
    return firstOffset;
  }
}
