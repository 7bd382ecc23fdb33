package io.quorate.admin.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.Copy;
import org.junit.jupiter.api.Test;

class ClusterCommandTest {
  @Test
  void aCopyHasAnEstimateOnlyWhileBytesAreOnTheirWay() {
    Copy.Builder copy =
        Copy.newBuilder().setNode(2).setTotalBytes(90 << 20).setBytesPerSecond(10 << 20);
    assertThat(ClusterCommand.describe(copy.setSentBytes(30 << 20).build()))
        .endsWith("to node 2: 30 of 90 MiB, 10 MiB/s, 6 s left");
    assertThat(ClusterCommand.describe(copy.setSentBytes(90 << 20).build()))
        .endsWith("to node 2: the node processes the 90 MiB that have arrived");
  }
}
