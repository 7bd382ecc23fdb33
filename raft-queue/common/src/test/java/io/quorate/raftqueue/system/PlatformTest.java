package io.quorate.raftqueue.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlatformTest {

  @TempDir Path directory;

  /** Like Windows, the file system of a ZIP file has no modes and opens no directory. */
  @Test
  void aFileIsWrittenWhereDirectoriesCannotBeForced() throws IOException {
    assertThat(Platform.isPosix(directory)).isTrue();
    try (FileSystem zip =
        FileSystems.newFileSystem(directory.resolve("a.zip"), Map.of("create", "true"))) {
      Path file = Files.createDirectory(zip.getPath("/data")).resolve("file");
      DurableFiles.write(file, "text");
      assertThat(Files.readString(file)).isEqualTo("text");
    }
  }

  @Test
  void muslIsKnownByItsLoader() throws IOException {
    Path maps = directory.resolve("maps");
    assertThat(Platform.isMusl(maps)).isFalse();
    assertThat(Platform.isMusl(Files.writeString(maps, "r-xp /lib/ld-linux-aarch64.so.1")))
        .isFalse();
    assertThat(Platform.isMusl(Files.writeString(maps, "r-xp /lib/ld-musl-aarch64.so.1"))).isTrue();
  }
}
