package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.link.v1.QueueDetails;
import io.quorate.raftqueue.api.stats.QueueAges;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * How long the messages of one queue were in it until they were acked, since this leader began.
 * Messages that came together and leave together are a <em>run</em>, which is timed once.
 */
final class TimeInQueue {
  private static final long RUN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final long[] counts = new long[QueueAges.BOUNDS_MS.size() + 1];
  private long sumMs;

  private long runFrom;
  private long runBefore;
  private long runNanos;
  private long runMessages;

  /** Below 0 if it is not known. */
  private long runMs;

  void onAcked(QueueState state, long position, LeaderContext context) {
    if (position < runFrom
        || position >= runBefore
        || context.burstNanos() - runNanos > RUN_NANOS) {
      countRun();
      long arrivedMs = state.arrivals().timeMs(position);
      runMs = arrivedMs == 0 ? -1 : Math.max(0, context.clusterTimeMs() - arrivedMs);
      runFrom = position;
      runBefore = Math.min(state.arrivals().endOf(position), state.messages().nextPosition());
      runNanos = context.burstNanos();
    }
    runMessages++;
  }

  private void countRun() {
    if (runMs >= 0) {
      counts[QueueAges.bucketOf(runMs)] += runMessages;
      sumMs += runMs * runMessages;
    }
    runMessages = 0;
  }

  /** The sum, then the counts without zeros at the end: most queues have only short times. */
  long[] toMemo() {
    countRun();
    int used = counts.length;
    while (used > 0 && counts[used - 1] == 0) {
      used--;
    }
    return LongStream.concat(LongStream.of(sumMs), Arrays.stream(counts, 0, used)).toArray();
  }

  static TimeInQueue ofMemo(long[] memo) {
    TimeInQueue times = new TimeInQueue();
    times.sumMs = memo[0];
    System.arraycopy(memo, 1, times.counts, 0, memo.length - 1);
    return times;
  }

  void addTo(QueueDetails.Builder details) {
    countRun();
    Arrays.stream(counts).forEach(details::addTimeCounts);
    details.setTimeSumMs(sumMs);
  }
}
