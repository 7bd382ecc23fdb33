package io.quorate.raftqueue.link;

import io.quorate.raftqueue.settings.SettingValues;
import org.jspecify.annotations.Nullable;

/** Detects a link whose other side is silent or does not read. Thread-safe. */
final class LinkMonitor {

  private final long timeoutNanos;
  private final long writeTimeoutNanos;
  private volatile long lastReceivedNanos = System.nanoTime();

  LinkMonitor(SettingValues settings) {
    this.timeoutNanos = settings.get(LinkSettings.TIMEOUT).toNanos();
    this.writeTimeoutNanos = settings.get(LinkSettings.WRITE_TIMEOUT).toNanos();
  }

  /** Records that bytes were received. */
  void recordReceived() {
    lastReceivedNanos = System.nanoTime();
  }

  long lastReceivedNanos() {
    return lastReceivedNanos;
  }

  /**
   * Returns why the link must be closed, or null if it works.
   *
   * @param queue outbound messages of the link
   */
  @Nullable String findFailure(SendQueue<?> queue) {
    if (System.nanoTime() - lastReceivedNanos > timeoutNanos) {
      return "nothing received within link.timeout";
    }
    if (queue.stalledNanos() > writeTimeoutNanos) {
      return "no queued message sent within link.write-timeout";
    }
    return null;
  }
}
