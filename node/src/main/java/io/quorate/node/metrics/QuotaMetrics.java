package io.quorate.node.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.QuotaUse;
import io.quorate.raftqueue.api.memory.VhostBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Metrics of the virtual hosts that have a quota. For the thread of {@link QueueMetrics}. */
final class QuotaMetrics {

  private final VhostBytes vhosts;
  private final QuotaUse use;
  private final MultiGauge used;
  private final MultiGauge quota;
  private final MultiGauge refused;

  QuotaMetrics(Broker broker, ClusterStatus status, MeterRegistry registry) {
    this.vhosts = broker.vhostBytes();
    this.use = new QuotaUse(vhosts, broker.catalog(), status);
    this.used = gauge(registry, "used.bytes", "Bytes that count towards the quota");
    this.quota = gauge(registry, "max.bytes", "The quota of the virtual host");
    this.refused = gauge(registry, "refused", "Publishes that this node has refused for the quota");
  }

  private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
    return MultiGauge.builder("quorate.vhost." + name).description(description).register(registry);
  }

  void fill() {
    Map<String, Long> quotas = vhosts.quotas();
    fill(used, quotas, use::of);
    fill(quota, quotas, vhost -> quotas.getOrDefault(vhost, 0L));
    fill(refused, quotas, vhosts::refused);
  }

  /** A virtual host whose value is unknown has no row. */
  private static void fill(
      MultiGauge gauge, Map<String, Long> quotas, Function<String, @Nullable Long> value) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (String vhost : quotas.keySet()) {
      Long known = value.apply(vhost);
      if (known != null) {
        rows.add(MultiGauge.Row.of(Tags.of("vhost", vhost), known));
      }
    }
    gauge.register(rows, true);
  }
}
