package io.quorate.frontend.core.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The traffic of the stream protocol, or of all other protocols. RabbitMQ's dashboards tell them
 * apart. Thread-safe.
 */
final class ProtocolMetrics {

  final AtomicInteger publishers = new AtomicInteger();
  final AtomicInteger consumers = new AtomicInteger();
  final Counter published;
  final Counter confirmable;
  final Counter confirmed;
  final Counter delivered;

  ProtocolMetrics(MeterRegistry registry, String protocol) {
    Map.of("publishers", publishers, "consumers", consumers)
        .forEach(
            (name, value) ->
                Gauge.builder("quorate.protocol." + name, value, AtomicInteger::get)
                    .description(name + ", by protocol")
                    .tag("protocol", protocol)
                    .register(registry));
    published = counter(registry, protocol, "published");
    confirmable = counter(registry, protocol, "confirmable");
    confirmed = counter(registry, protocol, "confirmed");
    delivered = counter(registry, protocol, "delivered");
  }

  private static Counter counter(MeterRegistry registry, String protocol, String name) {
    return Counter.builder("quorate.protocol.messages." + name)
        .description(name + " messages, by protocol")
        .tag("protocol", protocol)
        .register(registry);
  }
}
