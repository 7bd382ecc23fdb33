package io.quorate.node.lifecycle;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import java.io.IOException;
import java.nio.file.Path;

/** Only appends to a {@link FollowedFile}: the operator decides how long the audit log is kept. */
public final class AuditFileAppender extends FileAppender<ILoggingEvent> {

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
