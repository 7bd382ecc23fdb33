package io.quorate.raftqueue.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.replica.DifferingReplicas.Step;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.system.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a start does with a repair that a crash has interrupted. */
class InterruptedRepairTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "STOPPED, false, false, STOPPED",
    "STOPPED, false, true, NONE",
    "RELEASED, false, true, NONE",
    "RELEASED, false, false, REBUILDING",
    "RELEASED, true, false, REBUILDING",
    "RELEASED, true, true, REBUILDING"
  })
  void aStartContinuesUnlessARecoveryMayNeedTheWholeReplica(
      Step stored, boolean isHalfMoved, boolean isRecovery, Step expected) throws IOException {
    int port = FreePort.reserve();
    ClusterConfig config =
        new ClusterConfig(
            "test",
            1,
            List.of(new ClusterConfig.Node(1, "127.0.0.1", port)),
            "127.0.0.1",
            directory,
            SettingValues.DEFAULTS);
    RatisConfig ratis =
        new RatisConfig(
            "test",
            () -> "one",
            1,
            "127.0.0.1",
            List.of(new RatisConfig.Peer(1, "127.0.0.1", port)),
            config.raftDirectory(),
            null,
            new RatisConfig.Limits(300, 600, 8 << 20, 1 << 30));
    Path replica = config.raftDirectory().resolve(GroupFounder.directoryName("test", 0));
    write(replica.resolve("current/log_inprogress_0"));
    write(replica.resolve("current/raft-meta"));
    write(directory.resolve(isHalfMoved ? "differing/shard-0.moving/streams/7" : "streams/0/7"));
    write(directory.resolve("differing/shard-0.1/earlier"));

    try (RatisNode raft = RatisNode.create(ratis, List.of(), Map.of())) {
      new DifferingReplicas(config, raft).setStep(0, stored);
      DifferingReplicas started = new DifferingReplicas(config, raft);
      started.load(isRecovery);

      boolean isMoved = expected == Step.REBUILDING;
      Path kept = directory.resolve("differing/shard-0.2");
      assertThat(started.step(0)).isEqualTo(expected);
      assertThat(started.copies()).containsEntry(0, isMoved ? 2 : 1);
      assertThat(raft.isStored(0)).isEqualTo(!isMoved);
      assertThat(replica.resolve("current/raft-meta")).exists();
      assertThat((isMoved ? kept.resolve("raft") : replica).resolve("current/log_inprogress_0"))
          .exists();
      assertThat(isMoved ? kept.resolve("streams/7") : directory.resolve("streams/0/7")).exists();
    }
  }

  private static void write(Path file) throws IOException {
    Files.createDirectories(Objects.requireNonNull(file.getParent()));
    Files.writeString(file, "content");
  }
}
