package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes get a new key file, check it and ping each other in any order. */
class KeyChangeTest {
  private static final String OLD = ClusterKey.create();
  private static final String NEW = ClusterKey.create();

  @TempDir Path directory;
  private final List<ClusterKey> keys = new ArrayList<>();
  private final List<KeyChange> changes = new ArrayList<>();
  private long nanos;

  private Path file(int node) {
    return directory.resolve(node + ".pem");
  }

  private void start() throws IOException {
    keys.clear();
    changes.clear();
    List<ClusterConfig.Node> nodes =
        IntStream.range(0, 3).mapToObj(node -> new ClusterConfig.Node(node, "host", node)).toList();
    for (int node = 0; node < 3; node++) {
      keys.add(ClusterKey.read(Files.writeString(file(node), OLD)));
      changes.add(
          new KeyChange(
              node,
              file(node),
              keys.get(node),
              ClusterConfig.of("c", node, nodes, directory)::founders,
              () -> nanos));
    }
    settle(0, 1, 2);
  }

  private boolean accepts(int node, int other) {
    try {
      keys.get(node)
          .trustManager()
          .checkServerTrusted(new X509Certificate[] {keys.get(other).certificates().get(0)}, "EC");
      return true;
    } catch (CertificateException e) {
      return false;
    }
  }

  private boolean ping(int node, int other) {
    boolean isConnected = node == other || (accepts(node, other) && accepts(other, node));
    if (isConnected) {
      changes.get(node).read(other, changes.get(other).report());
    }
    return isConnected;
  }

  private void settle(int... nodes) {
    for (int round = 0; round < 3; round++) {
      for (int node : nodes) {
        IntStream.of(nodes).forEach(other -> ping(node, other));
        changes.get(node).check();
      }
    }
  }

  private void assertReplaced(int node) throws IOException {
    assertThat(keys.get(node).fingerprints()).isEqualTo(ClusterKey.read(file(node)).fingerprints());
    assertThat(changes.get(node).problems()).isEmpty();
  }

  @Test
  void allNodesAcceptEachOtherAtEveryStep() throws IOException {
    for (int seed = 0; seed < 5; seed++) {
      start();
      Random random = new Random(seed);
      for (int step = 0; step < 100; step++) {
        int node = random.nextInt(3);
        if (random.nextInt(8) == 0) {
          Files.writeString(file(node), NEW);
        }
        changes.get(node).check();
        ping(node, random.nextInt(3));
        for (int other = 0; other < 3; other++) {
          assertThat(keys.get(other).certificates())
              .as("seed %d", seed)
              .contains(keys.get(node).certificates().get(0));
          assertThat(keys.get(node).certificates())
              .as("seed %d", seed)
              .contains(keys.get(other).certificates().get(0));
        }
      }
      for (int node = 0; node < 3; node++) {
        Files.writeString(file(node), NEW);
      }
      settle(0, 1, 2);
      for (int node = 0; node < 3; node++) {
        assertReplaced(node);
      }
    }
  }

  @Test
  void aWrongFileCutsNoNodeOffEvenInAPartition() throws IOException {
    start();
    nanos += 60_000_000_000L;
    for (String wrong : List.of("", "text", NEW)) {
      Files.writeString(file(0), wrong);
      settle(0);
      assertThat(changes.get(0).problems()).hasSize(1);
    }
    assertThat(ping(0, 1)).isTrue();
    Files.writeString(file(0), OLD);
    settle(0, 1, 2);
    assertReplaced(0);
  }

  @Test
  void aStaleFileDoesNotBringAReplacedKeyBack() throws IOException {
    start();
    nanos += 60_000_000_000L;
    Files.writeString(file(0), NEW);
    Files.writeString(file(1), NEW);
    settle(0, 1);

    Files.writeString(file(0), OLD);
    settle(0, 1);

    assertThat(accepts(0, 2)).isFalse();
    assertThat(changes.get(0).problems().toString()).contains("a key that was replaced");
  }

  @Test
  void aNodeThatWasCutOffFollowsLater() throws IOException {
    start();
    nanos += 60_000_000_000L;
    for (int node = 0; node < 3; node++) {
      Files.writeString(file(node), NEW);
    }
    settle(0, 1);
    assertReplaced(0);
    settle(2);
    assertThat(accepts(0, 2)).isFalse();
    settle(0, 1, 2);
    assertReplaced(2);
  }
}
