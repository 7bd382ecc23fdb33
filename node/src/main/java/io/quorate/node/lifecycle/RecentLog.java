package io.quorate.node.lifecycle;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The end of this process's log, for a report. It stays empty in a program with a log of its own.
 * Thread-safe.
 */
public final class RecentLog {

  private static final int MAX_CHARS = 512 << 10;
  private static final Deque<String> LINES = new ArrayDeque<>();
  private static long chars;

  private RecentLog() {}

  private static synchronized void add(String line) {
    LINES.add(line);
    chars += line.length();
    while (chars > MAX_CHARS) {
      chars -= LINES.remove().length();
    }
  }

  public static synchronized String text() {
    return String.join("", LINES);
  }

  /** Logback's way in. It leaves out audit lines, which have the headers of published messages. */
  public static final class Keeper extends AppenderBase<ILoggingEvent> {
    private final LogEncoder encoder = new LogEncoder();

    @Override
    protected void append(ILoggingEvent event) {
      if (!event.getLoggerName().equals("audit")) {
        add(new String(encoder.encode(event), StandardCharsets.UTF_8));
      }
    }
  }
}
