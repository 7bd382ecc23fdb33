package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.events.Monitoring;
import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.transform.Transformations;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * What the connections of a node share. Thread-safe.
 *
 * @param nanoClock a monotonic clock in nanoseconds
 * @param names generates names of queues, consumers and connections
 * @param isClosingAll whether the node is closing all connections, because it stops or is unfit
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
    ThreadLocal<CostlyWork.Lines> workLines,
    ConsumerRoom consumerRoom,
    AtomicLong keptBytes,
    AtomicBoolean isClosingAll) {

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
        ThreadLocal.withInitial(CostlyWork.Lines::new),
        new ConsumerRoom(Runtime.getRuntime().maxMemory(), metrics::consumerCount),
        new AtomicLong(),
        new AtomicBoolean());
  }

  public ProtocolQueues protocolQueues() {
    return new ProtocolQueues(broker);
  }
}
