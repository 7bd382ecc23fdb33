package io.quorate.chaos.workload;

import java.util.List;
import java.util.Map;

/**
 * How a consumer treats its deliveries.
 *
 * @param queues that it consumes from, all on one channel
 * @param mode of its {@code basic.consume}
 * @param prefetch of the channel
 * @param held deliveries that it keeps unacknowledged, so that some come back when a node dies;
 *     less than {@code prefetch}
 * @param requeued the part that it returns to the queue, 0 to 1
 * @param discarded the part that it rejects for good, 0 to 1
 * @param leavesAfterMs about how long it uses a channel before it cancels, closes or breaks it; 0
 *     is for ever
 * @param handlingMs how long each delivery takes
 * @param arguments of its {@code basic.consume}
 */
public record ConsumePlan(
    List<String> queues,
    Mode mode,
    int prefetch,
    int held,
    double requeued,
    double discarded,
    int leavesAfterMs,
    int handlingMs,
    Map<String, Object> arguments) {

  /** The mode of {@code basic.consume}. */
  public enum Mode {
    ACK,
    /** Messages are settled when they are sent. */
    NO_ACK,
    /** It wants to be the only consumer, mostly, and tries again when it is refused. */
    EXCLUSIVE,
    /**
     * It works on all its deliveries at once, and acks each when it is done. Most take no time, and
     * some up to twice {@code handlingMs}, so that they outlast a failover.
     */
    PARALLEL
  }

  /** Acks everything, some time later, and never leaves. */
  public static ConsumePlan of(List<String> queues, int prefetch, int held) {
    return new ConsumePlan(queues, Mode.ACK, prefetch, held, 0, 0, 0, 0, Map.of());
  }

  ConsumePlan rejecting(double requeued, double discarded) {
    return new ConsumePlan(
        queues, mode, prefetch, held, requeued, discarded, leavesAfterMs, handlingMs, arguments);
  }

  ConsumePlan leavingAfter(int millis) {
    return new ConsumePlan(
        queues, mode, prefetch, held, requeued, discarded, millis, handlingMs, arguments);
  }

  ConsumePlan handling(int millis) {
    return new ConsumePlan(
        queues, mode, prefetch, held, requeued, discarded, leavesAfterMs, millis, arguments);
  }

  ConsumePlan with(Mode other) {
    return new ConsumePlan(
        queues, other, prefetch, held, requeued, discarded, leavesAfterMs, handlingMs, arguments);
  }

  ConsumePlan withPriority(int priority) {
    return new ConsumePlan(
        queues,
        mode,
        prefetch,
        held,
        requeued,
        discarded,
        leavesAfterMs,
        handlingMs,
        Map.of("x-priority", priority));
  }
}
