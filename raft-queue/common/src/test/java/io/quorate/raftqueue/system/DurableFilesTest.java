package io.quorate.raftqueue.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {

  @TempDir Path directory;

  @Test
  void writeReplacesALongerFileAndLeavesNoOther() throws IOException {
    Path file = directory.resolve("level");
    DurableFiles.write(file, "a long text");
    DurableFiles.write(file, "short");

    assertThat(file).hasContent("short");
    assertThat(DurableFiles.list(directory)).containsExactly(file);
  }

  @Test
  void deleteKeepsTheTargetOfASymbolicLink() throws IOException {
    Path foreign = Files.createDirectory(directory.resolve("foreign"));
    Path kept = Files.createFile(foreign.resolve("kept"));
    Path inner = Files.createDirectories(directory.resolve("own/inner"));
    Files.createSymbolicLink(inner.resolve("link"), foreign);

    DurableFiles.delete(directory.resolve("own"));

    assertThat(DurableFiles.list(directory)).containsExactly(foreign);
    assertThat(kept).exists();
  }
}
