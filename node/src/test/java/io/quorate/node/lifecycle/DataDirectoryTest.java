package io.quorate.node.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {

  @TempDir Path directory;

  @Test
  void aDirectoryIsLockedByOneNode() throws Exception {
    Path data = directory.resolve("a/b");
    try (DataDirectory first = DataDirectory.open(data, "c", 1, used -> true)) {
      StartException refused = refused(data, "c", 1);
      assertThat(refused.exitCode()).isEqualTo(ExitCode.DATA_DIRECTORY);
      assertThat(refused)
          .hasMessageContaining(first.path().toString())
          .hasMessageContaining("in use by process " + ProcessHandle.current().pid());
    }
    DataDirectory.open(data, "c", 1, used -> true).close();
  }

  @Test
  void directoryOfAnotherNodeOrClusterIsRefused() throws Exception {
    try (DataDirectory data = DataDirectory.open(directory, "c", 1, used -> true)) {
      assertThat(data.node()).isZero();
      data.setNode(1);
    }
    try (DataDirectory data = DataDirectory.open(directory, "c", 0, used -> true)) {
      assertThat(data.node()).isEqualTo(1);
    }
    assertThat(refused(directory, "c", 2))
        .hasMessageContaining("belongs to node 1 of cluster 'c'; this is node 2 of cluster 'c'");
    assertThat(refused(directory, "d", 1)).hasMessageContaining("this is node 1 of cluster 'd'");
    DataDirectory.open(directory, "c", 1, used -> true).close();
  }

  @Test
  void anUnusedDirectoryKeepsOnlyItsId() throws Exception {
    String id;
    try (DataDirectory data = DataDirectory.open(directory, "c", 1, used -> false)) {
      data.setNode(1);
      id = data.id();
    }
    try (DataDirectory data = DataDirectory.open(directory, "d", 2, used -> false)) {
      assertThat(data.node()).isZero();
      assertThat(data.id()).isEqualTo(id);
    }
    assertThat(refused(directory, "c", 1)).hasMessageContaining("of cluster 'd'; this is");
  }

  @Test
  void aFileInsteadOfADirectoryIsRefused() throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "x");
    assertThat(refused(file, "c", 1)).hasMessageContaining("cannot be used");
  }

  @Test
  void onlyTheUserAndTheGroupCanReadADirectory() throws Exception {
    Path created = directory.resolve("new");
    DataDirectory.open(created, "c", 1, used -> true).close();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(created)))
        .endsWith("---");

    Path existing = Files.createDirectory(directory.resolve("existing"));
    Files.setPosixFilePermissions(existing, PosixFilePermissions.fromString("rwxr-xrwx"));
    DataDirectory.open(existing, "c", 1, used -> true).close();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(existing)))
        .isEqualTo("rwxr-x---");
  }

  @Test
  void aFileSystemWithoutHardLinksIsRefused() throws Exception {
    Map<String, Object> options = Map.of("create", true, "enablePosixFileAttributes", true);
    try (FileSystem zip = FileSystems.newFileSystem(directory.resolve("a.zip"), options)) {
      Path data = Files.createDirectory(zip.getPath("/data"));
      assertThat(
              catchThrowableOfType(
                  StartException.class, () -> DataDirectory.requireHardLinks(data)))
          .hasMessageContaining("a hard link cannot be created there");
      assertThat(data).isEmptyDirectory();
    }
  }

  private static StartException refused(Path path, String cluster, int node) {
    return catchThrowableOfType(
        StartException.class, () -> DataDirectory.open(path, cluster, node, used -> true));
  }
}
