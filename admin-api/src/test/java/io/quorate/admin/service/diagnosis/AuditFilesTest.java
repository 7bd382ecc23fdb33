package io.quorate.admin.service.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.service.Operation;
import io.quorate.raftqueue.api.access.AuditLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class AuditFilesTest {

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aRingHasItsLatestLinesWholeThroughRestarts(long seed) throws IOException {
    Random random = new Random(seed);
    Path file = directory.resolve("ring");
    LineRing ring = new LineRing(file, 400);
    List<String> written = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      written.add(i + "ü".repeat(random.nextInt(20)));
      ring = random.nextInt(5) == 0 ? new LineRing(file, 400) : ring;
      ring.add(written.get(i));

      LineRing.Contents kept = ring.read();
      assertThat(kept.lines())
          .isEqualTo(written.subList(written.size() - kept.lines().size(), written.size()))
          .hasSizeGreaterThan(Math.min(i, 6));
      assertThat(kept.isComplete()).isEqualTo(kept.lines().size() == written.size());
      assertThat(file).hasSize(400);
    }
  }

  @Test
  void linesThatCouldNotBeWrittenLeaveAGap() throws IOException {
    Path obstacle = Files.createFile(directory.resolve(AuditFiles.DIRECTORY));
    try (AuditFiles files = new AuditFiles(directory, 1)) {
      AuditLog.writeRemoval(true, "ann", "lost");
      assertThat(files.find("", 0, 10)).failsWithin(Duration.ofMinutes(1));
      Files.delete(obstacle);
      AuditLog.writeRemoval(true, "ann", "kept");

      assertThat(files.find("ann", 0, 10).join().lines())
          .map(AuditLine::details)
          .containsExactlyInAnyOrder("1 lines left out", "kept");
    }
  }

  @Test
  void refusalsThatWereOnlyCountedLeaveAGapThroughARestart() {
    try (AuditFiles files = new AuditFiles(directory, 1)) {
      refuse(500);
      assertThat(refusalsIn(files)).isEqualTo(500);
      refuse(500);
    }
    refuse(500);

    try (AuditFiles files = new AuditFiles(directory, 1)) {
      assertThat(refusalsIn(files)).isEqualTo(1_000);
    }
  }

  @Test
  void anEarlierFloodOfTheProcessCostsNewFilesNoLine() {
    refuse(500);

    try (AuditFiles files = new AuditFiles(directory, 1)) {
      refuse(1);

      assertThat(files.find("", 0, 10).join().lines())
          .map(AuditLine::outcome)
          .containsExactly("wrong password");
    }
  }

  @ParameterizedTest
  @EnumSource(
      names = {"PUBLISH_MESSAGE", "GET_MESSAGES", "CANCEL_DELAYED_MESSAGES", "RESTORE_MESSAGES"})
  void callsThatCarryMessagesOverwriteNoChange(Operation operation) {
    try (AuditFiles files = new AuditFiles(directory, 1)) {
      Operation.BACKUP.audit("Backup", null, "ann", "", () -> "");
      for (int thousand = 0; thousand < 3; thousand++) {
        for (int i = 0; i < 1_000; i++) {
          operation.audit("call", null, "app", "", () -> "x".repeat(1_000));
        }

        // The search also waits until the lines are written, so that none is left out.
        assertThat(files.find("ann", 0, 10).join().lines())
            .map(AuditLine::action)
            .containsExactly("Backup");
      }
    }
  }

  private static void refuse(int logins) {
    for (int i = 0; i < logins; i++) {
      AuditLog.write("login", "wrong password", "ann", "", "");
    }
  }

  private static int refusalsIn(AuditFiles files) {
    return files.find("", 0, 10_000).join().lines().stream()
        .mapToInt(
            line ->
                line.action().equals("gap") ? Integer.parseInt(line.details().split(" ")[0]) : 1)
        .sum();
  }
}
