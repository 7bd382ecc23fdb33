package io.quorate.raftqueue.system;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** File operations that survive a power failure, and operations on directory trees. */
public final class DurableFiles {
  private static final int PROBE_BYTES = 64 << 10;

  private DurableFiles() {}

  /**
   * Creates or replaces a file. After a loss of power it has the old content or the new one, and
   * the new one if this method has returned.
   *
   * @param attributes of the new file, such as its permissions
   */
  public static void write(Path file, String text, FileAttribute<?>... attributes)
      throws IOException {
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    try (FileChannel channel =
        FileChannel.open(
            fresh,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE),
            attributes)) {
      ByteBuffer content = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
      while (content.hasRemaining()) {
        channel.write(content);
      }
      channel.force(true);
    }
    Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    forceDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  /**
   * Creates the exception for a file that Ratis has written only in part. Ratis does not report the
   * cause, so this method writes a probe file beside it to find the cause.
   */
  public static IOException incompleteWrite(Path file) {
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
  public static void forceDirectory(Path directory) throws IOException {
    if (!Platform.isPosix(directory)) {
      return; // Java cannot open a directory on Windows
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  public static void forceFile(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }

  /** Forces a directory with all files and directories in it. Does nothing if it does not exist. */
  public static void forceTree(Path directory) throws IOException {
    forceTree(directory, Set.of());
  }

  /**
   * @param forced files that need not be forced again
   */
  public static void forceTree(Path directory, Set<Path> forced) throws IOException {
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

  /** Returns the paths in a directory, sorted; none if it does not exist. */
  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /**
   * Deletes a file or a directory with its contents. Does nothing if it does not exist. A symbolic
   * link is deleted without its target, which may not belong to the node.
   */
  public static void delete(Path path) throws IOException {
    if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      deleteContents(path);
    }
    Files.deleteIfExists(path);
  }

  public static void deleteContents(Path directory) throws IOException {
    for (Path path : list(directory)) {
      delete(path);
    }
  }
}
