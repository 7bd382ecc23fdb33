package io.quorate.frontend.core;

import io.quorate.frontend.transform.Transformations;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What the connections of a node share. Thread-safe.
 *
 * @param nanoClock a monotonic clock in nanoseconds
 * @param names generates names of queues, consumers and connections
 */
public record FrontendContext(
    SettingValues settings,
    Broker broker,
    FrontendMetrics metrics,
    LongSupplier nanoClock,
    NameGenerator names,
    UsageCounts usage,
    Transformations transformations,
    Monitoring monitoring,
    ThreadLocal<CostlyWork.Lines> workLines) {

  private static final long MAX_CONSUMERS = Runtime.getRuntime().maxMemory() / (8 << 10);

  public FrontendContext(
      SettingValues settings,
      Broker broker,
      FrontendMetrics metrics,
      LongSupplier nanoClock,
      NameGenerator names,
      UsageCounts usage,
      Transformations transformations,
      Monitoring monitoring) {
    this(
        settings,
        broker,
        metrics,
        nanoClock,
        names,
        usage,
        transformations,
        monitoring,
        ThreadLocal.withInitial(CostlyWork.Lines::new));
  }

  public ProtocolQueues protocolQueues() {
    return new ProtocolQueues(broker);
  }

  /** Starts a consumer, or fails if the node has as many as its heap allows. */
  public <T> CompletableFuture<T> startConsumer(Supplier<CompletableFuture<T>> start) {
    return metrics.consumerCount() < MAX_CONSUMERS
        ? start.get()
        : CompletableFuture.failedFuture(
            Refusals.refusal(
                RefusedException.Reason.PRECONDITION_FAILED,
                "too many consumers for the heap of this node: expected at most %d",
                MAX_CONSUMERS));
  }
}
