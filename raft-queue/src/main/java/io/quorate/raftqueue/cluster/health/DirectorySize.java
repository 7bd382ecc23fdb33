package io.quorate.raftqueue.cluster.health;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/** The files below a directory. A file that snapshots share by hard links counts once. */
record DirectorySize(int files, long bytes) {

  static DirectorySize of(Path directory) throws IOException {
    Counter counter = new Counter();
    Files.walkFileTree(directory.toRealPath(), counter);
    return new DirectorySize(counter.seen.size(), counter.bytes);
  }

  private static final class Counter extends SimpleFileVisitor<Path> {
    private final Set<Object> seen = new HashSet<>();
    private long bytes;

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      if (seen.add(Objects.requireNonNullElse(attributes.fileKey(), file))) {
        bytes += attributes.size();
      }
      return FileVisitResult.CONTINUE;
    }

    /** The node deletes files during the walk. */
    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failure) {
      return FileVisitResult.CONTINUE;
    }
  }
}
