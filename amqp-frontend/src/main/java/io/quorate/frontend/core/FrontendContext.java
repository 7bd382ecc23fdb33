package io.quorate.frontend.core;

import io.quorate.frontend.transform.Transformations;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.function.LongSupplier;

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
    Monitoring monitoring) {

  public ProtocolQueues protocolQueues() {
    return new ProtocolQueues(broker);
  }
}
