package io.quorate.node.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.raftqueue.api.memory.VhostBytes;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Metrics of the virtual hosts that have a quota. For the thread of {@link QueueMetrics}. */
final class QuotaMetrics {

  private final VhostBytes vhosts;
  private final MultiGauge used;
  private final MultiGauge quota;
  private final MultiGauge refused;

  QuotaMetrics(VhostBytes vhosts, MeterRegistry registry) {
    this.vhosts = vhosts;
    this.used = gauge(registry, "used.bytes", "Bytes that count towards the quota");
    this.quota = gauge(registry, "max.bytes", "The quota of the virtual host");
    this.refused = gauge(registry, "refused", "Publishes that this node has refused for the quota");
  }

  private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
    return MultiGauge.builder("quorate.vhost." + name).description(description).register(registry);
  }

  void fill() {
    Map<String, Long> quotas = vhosts.quotas();
    fill(used, quotas, vhosts::used);
    fill(quota, quotas, vhost -> quotas.getOrDefault(vhost, 0L));
    fill(refused, quotas, vhosts::refused);
  }

  private static void fill(
      MultiGauge gauge, Map<String, Long> quotas, ToLongFunction<String> value) {
    gauge.register(
        quotas.keySet().stream()
            .<MultiGauge.Row<?>>map(
                vhost -> MultiGauge.Row.of(Tags.of("vhost", vhost), value.applyAsLong(vhost)))
            .toList(),
        true);
  }
}
