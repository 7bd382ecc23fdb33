package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the last valid version of a small file that Ratis replaces.
 *
 * <p>When the disk is full, Ratis replaces the file by an incomplete one. A hard link keeps the
 * last valid version, without additional disk space (decision 0018). Not thread-safe.
 */
final class LastValidFile {

  private static final Logger LOG = LoggerFactory.getLogger(LastValidFile.class);

  private final Path file;
  private final Path validLink;
  private final Path newLink;
  private final Predicate<byte[]> isValid;

  /** Identity (inode) of the version that {@link #validLink} refers to. */
  private @Nullable Object keptKey;

  /**
   * @param isValid returns whether the content of the file is complete
   */
  LastValidFile(Path file, Predicate<byte[]> isValid) {
    this.file = file;
    this.isValid = isValid;
    this.validLink = file.resolveSibling(file.getFileName() + ".kept");
    this.newLink = file.resolveSibling(file.getFileName() + ".fresh");
  }

  /**
   * Links the current version of the file. Call before a message that depends on it leaves the
   * node.
   *
   * @throws IOException if the file is incomplete or cannot be linked
   */
  void keep() throws IOException {
    Object key = readKey(file);
    if (key == null || key.equals(keptKey)) {
      return;
    }
    if (!key.equals(readKey(validLink))) {
      link(file);
      if (!hasValidContent(newLink)) {
        throw DurableFiles.incompleteWrite(file);
      }
      replace(validLink);
    }
    keptKey = readKey(validLink); // a later version if Ratis has replaced the file meanwhile
  }

  /** Replaces an incomplete file by the last valid version. Call before Ratis opens the file. */
  void restore() throws IOException {
    if (readKey(file) == null || hasValidContent(file)) {
      return;
    }
    if (readKey(validLink) != null && hasValidContent(validLink)) {
      link(validLink);
      replace(file);
      LOG.warn("{} was incomplete, restored its last valid version", file);
    }
  }

  private void link(Path existing) throws IOException {
    Files.deleteIfExists(newLink);
    while (true) {
      try {
        Files.createLink(newLink, existing);
        return;
      } catch (NoSuchFileException e) {
        // Linux also says so if Ratis replaces the file at this moment.
        if (readKey(existing) == null) {
          throw e;
        }
      }
    }
  }

  /** Replaces a file by the new link. */
  private void replace(Path replaced) throws IOException {
    Files.move(
        newLink, replaced, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    DurableFiles.forceDirectory(Objects.requireNonNull(replaced.toAbsolutePath().getParent()));
  }

  private boolean hasValidContent(Path path) throws IOException {
    return isValid.test(Files.readAllBytes(path));
  }

  private static @Nullable Object readKey(Path path) throws IOException {
    try {
      return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    } catch (NoSuchFileException e) {
      return null;
    }
  }
}
