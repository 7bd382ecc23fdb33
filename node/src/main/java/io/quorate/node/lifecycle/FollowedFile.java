package io.quorate.node.lifecycle;

import ch.qos.logback.core.FileAppender;
import io.quorate.raftqueue.system.Platform;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The file of an appender, which a tool such as logrotate can move or delete. */
final class FollowedFile {

  private @Nullable Object openedKey;

  /** Creates a missing file so that not all can read it: its lines name users and their queues. */
  static void create(Path file) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null || Files.exists(file)) {
      return;
    }
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory);
    }
    if (Platform.isPosix(directory)) {
      try {
        Files.createFile(
            file,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----")));
      } catch (FileAlreadyExistsException ignored) {
        // Whoever has created it meanwhile has chosen its mode.
      }
    }
  }

  void onOpened(String name) {
    openedKey = keyOf(name);
  }

  /** Null without such a file, and on a file system without keys. */
  private static @Nullable Object keyOf(String name) {
    try {
      return Files.readAttributes(Path.of(name), BasicFileAttributes.class).fileKey();
    } catch (IOException e) {
      return null;
    }
  }

  /** Lets the appender open its file again if that name now belongs to another file, or to none. */
  void follow(FileAppender<?> appender) {
    Object key = keyOf(appender.getFile());
    if (!Objects.equals(key, openedKey)) {
      try {
        appender.openFile(appender.getFile());
      } catch (IOException e) {
        openedKey = key; // the moved file gets the lines until another one appears
        appender.addError("cannot open " + appender.getFile() + " after its rotation", e);
      }
    }
  }
}
