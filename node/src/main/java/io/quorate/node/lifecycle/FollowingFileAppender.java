package io.quorate.node.lifecycle;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.rolling.RollingFileAppender;
import java.io.IOException;
import java.nio.file.Path;

/** Writes the log, which it rolls over by itself, to a {@link FollowedFile}. */
public final class FollowingFileAppender extends RollingFileAppender<ILoggingEvent> {

  private final FollowedFile followed = new FollowedFile();

  @Override
  public void openFile(String name) throws IOException {
    FollowedFile.create(Path.of(name));
    super.openFile(name);
    followed.onOpened(name);
  }

  @Override
  protected synchronized void subAppend(ILoggingEvent event) {
    followed.follow(this);
    super.subAppend(event);
  }
}
