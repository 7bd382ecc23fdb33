package io.quorate.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NamelessMetricsTest {

  @Test
  void aMetricWithANewLabelNeedsALogin() {
    try (NodeMetrics metrics = new NodeMetrics("1", 1, () -> true)) {
      metrics.registry().counter("quorate.by.tenant", "shard", "0", "tenant", "anna").increment();
      metrics.registry().counter("quorate.by.shard", "shard", "0").increment();
      RabbitMqMetrics rabbitMq = new RabbitMqMetrics("node", "cluster");

      assertThat(metrics.page(rabbitMq, false).body()).contains("anna");
      assertThat(metrics.namelessPage(rabbitMq).body())
          .contains("quorate_by_shard_total{shard=\"0\"} 1.0")
          .doesNotContain("anna", "quorate_by_tenant");
    }
  }
}
