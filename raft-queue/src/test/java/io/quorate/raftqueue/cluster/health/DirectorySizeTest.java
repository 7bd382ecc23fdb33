package io.quorate.raftqueue.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySizeTest {

  @Test
  void countsAFileWithHardLinksOnceAlsoInALinkedDirectory(@TempDir Path root) throws IOException {
    Path snapshot = Files.createDirectories(root.resolve("data/snapshot"));
    Files.createLink(
        snapshot.resolve("page"), Files.write(root.resolve("data/page"), new byte[700]));
    Files.write(snapshot.resolve("state"), new byte[30]);
    Path link = Files.createSymbolicLink(root.resolve("link"), root.resolve("data"));

    assertThat(DirectorySize.of(link)).isEqualTo(new DirectorySize(2, 730));
  }
}
