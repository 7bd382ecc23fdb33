package io.quorate.raftqueue.raft.ratis;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** File operations that survive a power failure, and operations on directory trees. */
final class DurableFiles {
  private static final int PROBE_BYTES = 64 << 10;

  private DurableFiles() {}

  /**
   * Creates the exception for a file that Ratis has written only in part. Ratis does not report the
   * cause, so this method writes a probe file beside it to find the cause.
   */
  static IOException incompleteWrite(Path file) {
    Path probe = file.resolveSibling("probe");
    String reason = "";
    try {
      Files.write(probe, new byte[PROBE_BYTES]);
      forceFile(probe);
    } catch (IOException e) {
      reason =
          ": " + (e instanceof FileSystemException f && f.getReason() != null ? f.getReason() : e);
    }
    try {
      Files.deleteIfExists(probe);
    } catch (IOException e) {
      // The disk fails, which the exception reports already.
    }
    return new IOException("incomplete write of " + file + reason);
  }

  /** Makes the creation, renaming and deletion of files in a directory durable. */
  static void forceDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  static void forceFile(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }

  /** Forces a directory with all files and directories in it. Does nothing if it does not exist. */
  static void forceTree(Path directory) throws IOException {
    forceTree(directory, Set.of());
  }

  /**
   * @param forced files that need not be forced again
   */
  static void forceTree(Path directory, Set<Path> forced) throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    for (Path path : list(directory)) {
      if (Files.isDirectory(path)) {
        forceTree(path, forced);
      } else if (!forced.contains(path)) {
        forceFile(path);
      }
    }
    forceDirectory(directory);
  }

  /** Returns the paths in a directory; none if it does not exist. */
  static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /** Deletes a file or a directory with its contents. Does nothing if it does not exist. */
  static void delete(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      deleteContents(path);
    }
    Files.deleteIfExists(path);
  }

  static void deleteContents(Path directory) throws IOException {
    for (Path path : list(directory)) {
      delete(path);
    }
  }
}
