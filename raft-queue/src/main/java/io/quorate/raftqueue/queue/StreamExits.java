package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.stream.StreamState;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes the oldest records out of a stream while a {@code Retain} is applied, and does with them
 * what their {@link Exit} says.
 */
final class StreamExits {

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
      keepEarlyRecords(before);
      leave(before, Exit.RETENTION, null);
    } else {
      boolean isKept = retain.hasLabel() && state.level() >= Release.LEVEL_5;
      leave(before, Exit.TRIMMED, isKept ? retain.getLabel() : null);
    }
    stream.retain(retain);
  }

  /**
   * A record leaves early if it came under looser limits, and those would still keep it. A limit
   * that has risen since counts with its present value.
   */
  private void keepEarlyRecords(long before) {
    LimitHistory history = queue.limits();
    List<LimitHistory.Period> periods = history.periods();
    for (int i = 0; i + 1 < periods.size(); i++) {
      // The position of a record is its offset plus one.
      long end = Math.min(before, periods.get(i + 1).from() - 1);
      DropLimits lowered = history.newFor(periods.get(i).from());
      if (done < end && !lowered.equals(DropLimits.NONE)) {
        DropLimits agreed =
            periods.get(i).limits().loosenedBy(Objects.requireNonNull(history.present()));
        long firstEarly = stream.firstKept(agreed.maxBytes(), agreed.maxAgeMs(), timeMs);
        leave(Math.min(end, firstEarly), Exit.RETENTION, null);
        leave(end, Exit.RETENTION_BY_NEW_LIMIT, labelOf(Exit.RETENTION_BY_NEW_LIMIT, lowered));
      } else {
        leave(end, Exit.RETENTION, null);
      }
    }
  }

  /** Null unless the trash takes records of this stream. */
  private @Nullable TrashLabel labelOf(Exit exit, DropLimits lowered) {
    return queue.trashLabel().isEmpty()
        ? null
        : MessageExits.labelOf(queue)
            .setDisposal(Disposal.newBuilder().setCause(Objects.requireNonNull(exit.cause())))
            .setNewLimits(LimitCodec.encode(lowered))
            .build();
  }

  /** The next records leave, up to an offset. The trash takes them if they have a label. */
  private void leave(long before, Exit exit, @Nullable TrashLabel label) {
    if (done >= before) {
      return;
    }
    if (label != null) {
      state.trash().addRecords(label, stream, done, before, timeMs);
    }
    state.countStreamRecords(queue.id(), exit.item(), before - done);
    state.records().onRetained(queue.id(), done, before, label);
    done = before;
  }
}
