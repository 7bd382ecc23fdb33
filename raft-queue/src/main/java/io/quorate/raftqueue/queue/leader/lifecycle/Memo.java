package io.quorate.raftqueue.queue.leader.lifecycle;

import org.jspecify.annotations.Nullable;

/**
 * What stays of the leader of an idle queue until this leadership ends: clients would notice if it
 * were lost. A queue without traffic in this leadership has none.
 *
 * @param redeliveredUpTo see {@code Watermark}
 * @param usedMark likewise
 * @param activeNanos when the queue last had traffic
 * @param totals its counters, in an order that only its statistics know
 * @param times likewise its {@code TimeInQueue}; null without one
 */
@SuppressWarnings("ArrayRecordComponent") // a list would take several times the memory
public record Memo(
    long redeliveredUpTo,
    long usedMark,
    long activeNanos,
    long[] totals,
    long @Nullable [] times) {}
