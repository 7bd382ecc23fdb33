package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;

/** Keeps the bytes that a start removes from a log, for an operator. Nothing reads them again. */
public final class DiscardedLog {
  /** In the directory of the group. */
  public static final String DIRECTORY = "discarded";

  /** Each file has at most the size of a segment. */
  private static final int MAX_FILES = 8;

  private DiscardedLog() {}

  /** Makes a durable copy of a segment, and returns it. The oldest copy gives way. */
  static Path keep(Path logDirectory, Path segment) throws IOException {
    Path directory = Files.createDirectories(logDirectory.resolveSibling(DIRECTORY));
    List<Path> earlier = DurableFiles.list(directory);
    for (Path old : earlier.subList(0, Math.max(0, earlier.size() + 1 - MAX_FILES))) {
      DurableFiles.delete(old);
    }
    Path copy = directory.resolve(System.currentTimeMillis() + "-" + segment.getFileName());
    Files.copy(segment, copy, StandardCopyOption.REPLACE_EXISTING);
    DurableFiles.forceFile(copy);
    DurableFiles.forceDirectory(directory);
    DurableFiles.forceDirectory(Objects.requireNonNull(directory.getParent()));
    return copy;
  }
}
