package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.stream.StreamState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes the oldest records out of a stream while a {@code Retain} is applied, and does with them
 * what their {@link Exit} says.
 */
public final class StreamExits {

  /**
   * Records that leave early, up to but without an offset.
   *
   * @param lowered the present limits that were looser when these records came
   */
  public record Early(long from, long before, DropLimits lowered) {}

  private final ShardState state;
  private final QueueState queue;
  private final StreamState stream;
  private final long timeMs;

  /** The records before this offset have had their exit. */
  private long done;

  StreamExits(ShardState state, QueueState queue, StreamState stream, long timeMs) {
    this.state = state;
    this.queue = queue;
    this.stream = stream;
    this.timeMs = timeMs;
    this.done = stream.firstOffset();
  }

  void apply(Retain retain) {
    stream.endBlock();
    long before = Math.min(retain.getFirstOffset(), stream.nextOffset());
    if (retain.getIsByLimits()) {
      for (Early early : findEarly(stream, queue.limits(), before, timeMs)) {
        Exit exit = Exit.RETENTION_BY_NEW_LIMIT;
        leave(early.from(), Exit.RETENTION, null);
        leave(early.before(), exit, labelOf(exit), removingLimits(early));
      }
      leave(before, Exit.RETENTION, null);
    } else if (retain.getLabel().getDisposal().getIsForever()) {
      state.erasures().addRange(queue.id(), stream.firstOffset(), before, timeMs);
      leave(before, Exit.TRIMMED, null);
    } else {
      boolean isKept = retain.hasLabel() && state.level() >= Release.LEVEL_5;
      leave(before, Exit.TRIMMED, isKept ? retain.getLabel() : null);
    }
    stream.retain(retain);
  }

  /**
   * Which records leave early if the present limits remove those before an offset. A record does if
   * it came under looser limits, and those would still keep it. A limit that has risen since counts
   * with its present value.
   */
  public static List<Early> findEarly(
      StreamState stream, LimitHistory history, long before, long nowMs) {
    List<Early> found = new ArrayList<>();
    List<LimitHistory.Period> periods = history.periods();
    for (int i = 0; i + 1 < periods.size(); i++) {
      LimitHistory.Period period = periods.get(i);
      // The position of a record is its offset plus one.
      long end = Math.min(before, periods.get(i + 1).from() - 1);
      DropLimits lowered = history.newFor(period.from());
      if (stream.firstOffset() < end && !lowered.equals(DropLimits.NONE)) {
        DropLimits agreed = period.limits().loosenedBy(Objects.requireNonNull(history.present()));
        long kept = stream.firstKept(agreed.maxBytes(), agreed.maxAgeMs(), nowMs);
        long from = Math.max(period.from() - 1, kept);
        if (from < end) {
          found.add(new Early(from, end, lowered));
        }
      }
    }
    return found;
  }

  /** A limit that is new for records, but has not removed them, must not hinder their restore. */
  private DropLimits removingLimits(Early early) {
    long oldestMs = Objects.requireNonNull(stream.segmentFrom(early.from())).firstTimeMs();
    return early.lowered().exceededBy(0, stream.bytes(), Math.max(0, timeMs - oldestMs));
  }

  /** Null unless the trash takes records of this stream. */
  private @Nullable TrashLabel labelOf(Exit exit) {
    return queue.trashLabel().isEmpty()
        ? null
        : MessageExits.labelOf(queue)
            .setDisposal(Disposal.newBuilder().setCause(Objects.requireNonNull(exit.cause())))
            .setLimits(LimitCodec.encode(Objects.requireNonNull(queue.limits().present())))
            .build();
  }

  private void leave(long before, Exit exit, @Nullable TrashLabel label) {
    leave(before, exit, label, DropLimits.NONE);
  }

  /** The next records leave, up to an offset. The trash takes them if they have a label. */
  private void leave(long before, Exit exit, @Nullable TrashLabel label, DropLimits newLimits) {
    if (done >= before) {
      return;
    }
    if (label != null) {
      state.trash().addRecords(label, newLimits, stream, done, before, timeMs);
    }
    state.countStreamRecords(queue.id(), exit.item(), before - done);
    state.records().onRetained(queue.id(), done, before, label);
    done = before;
  }
}
