package io.quorate.admin.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.admin.v1.BackupResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupDirectoryTest {

  @TempDir Path directory;

  private static BackupResponse part(String file, String text) {
    return BackupResponse.newBuilder()
        .setFile(file)
        .setData(ByteString.copyFromUtf8(text))
        .setLast(file.equals("manifest"))
        .build();
  }

  @Test
  void aBackupThatFailsKeepsTheFilesOfAnotherOne() throws IOException {
    try (BackupDirectory first = BackupDirectory.create(directory);
        BackupDirectory late = BackupDirectory.create(directory)) {
      try (BackupDirectory idle = BackupDirectory.create(directory);
          BackupDirectory second = BackupDirectory.create(directory)) {
        first.write(part("shard-0/state", "first"));
        assertThatThrownBy(() -> second.write(part("shard-1/state", "second")))
            .hasMessageContaining("has files");
        assertThat(idle.isComplete()).isFalse();
      }
      first.write(part("manifest", "complete"));
      assertThatThrownBy(() -> late.write(part("shard-1/state", "late")))
          .hasMessageContaining("has files");
    }
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("shard-0", "manifest");
    assertThat(directory.resolve("shard-0/state")).hasContent("first");
    assertThat(directory.resolve("manifest")).hasContent("complete");
  }

  @Test
  void aFailedBackupLeavesNothingBehindALink() throws IOException {
    Path target = Files.createDirectory(directory.resolve("target"));
    Path link = Files.createSymbolicLink(directory.resolve("link"), target);
    try (BackupDirectory backup = BackupDirectory.create(link)) {
      backup.write(part("shard-0/state", "half"));
    }
    assertThat(target).isEmptyDirectory();
    assertThat(link).isSymbolicLink();
  }
}
