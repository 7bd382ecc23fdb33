package io.quorate.admin.http;

import io.quorate.raftqueue.system.PlainText;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the warnings of calls, since most tools show no header of a reply. A tool repeats its
 * request, so each route gets at most one line in a minute. Thread-safe.
 */
final class WarningLog {

  private static final Logger LOG = LoggerFactory.getLogger(WarningLog.class);
  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<String, Long> lastNanos = new HashMap<>();

  void log(Endpoint endpoint, String user, Warnings warnings) {
    if (isDue(endpoint.name())) {
      LOG.warn(
          "HTTP call {} of user '{}' has succeeded with warnings: {}",
          endpoint.name(),
          PlainText.printable(user),
          warnings.header());
    }
  }

  private synchronized boolean isDue(String route) {
    long now = System.nanoTime();
    if (now - lastNanos.getOrDefault(route, now - PAUSE_NANOS) < PAUSE_NANOS) {
      return false;
    }
    lastNanos.put(route, now);
    return true;
  }
}
