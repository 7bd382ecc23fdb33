package io.quorate.node.lifecycle;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.rolling.RollingFileAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Opens its file again when a tool such as logrotate has moved or deleted it. */
public final class FollowingFileAppender extends RollingFileAppender<ILoggingEvent> {

  private @Nullable Object openedKey;

  @Override
  public void openFile(String name) throws IOException {
    super.openFile(name);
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

  @Override
  protected synchronized void subAppend(ILoggingEvent event) {
    Object key = keyOf(getFile());
    if (!Objects.equals(key, openedKey)) {
      try {
        openFile(getFile());
      } catch (IOException e) {
        openedKey = key; // the moved file gets the lines until another one appears
        addError("cannot open " + getFile() + " after its rotation", e);
      }
    }
    super.subAppend(event);
  }
}
