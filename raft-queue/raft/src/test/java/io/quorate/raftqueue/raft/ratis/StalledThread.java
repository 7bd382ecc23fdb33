package io.quorate.raftqueue.raft.ratis;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Holds the first thread that logs a certain text, for the places where Ratis has no hook. */
public final class StalledThread extends TurboFilter implements AutoCloseable {
  private final LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
  private final AtomicBoolean isHeld = new AtomicBoolean();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final String text;

  public StalledThread(String text) {
    this.text = text;
    logging.addTurboFilter(this);
  }

  public boolean isHeld() {
    return isHeld.get();
  }

  @Override
  public FilterReply decide(
      Marker marker, Logger logger, Level level, String format, Object[] values, Throwable cause) {
    if (level == Level.INFO
        && (format + Arrays.toString(values)).contains(text)
        && isHeld.compareAndSet(false, true)) {
      released.join();
    }
    return FilterReply.NEUTRAL;
  }

  @Override
  public void close() {
    released.complete(null);
    logging.getTurboFilterList().remove(this);
  }
}
