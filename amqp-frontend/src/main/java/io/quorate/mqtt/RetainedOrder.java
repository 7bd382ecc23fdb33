package io.quorate.mqtt;

import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps a retained message from following a newer message of its topic. The copies for a new
 * subscription enter the queue of the session some time after the subscription is bound, so live
 * messages can be ahead of them. A copy is outdated if one of those has its topic.
 */
final class RetainedOrder {

  /** A copy is read just before it is queued, so old live messages matter least. */
  private static final int MAX_TOPICS = 50_000;

  private static final int MAX_WINDOWS = 64;

  /** The positions of the queue that can have the copies for a SUBSCRIBE. */
  static final class Window {

    /** Live messages up to here are older than the SUBSCRIBE. */
    private long from;

    private long end = Long.MAX_VALUE;

    Window(long from) {
      this.from = from;
    }

    void beginAfter(long position) {
      from = position;
    }
  }

  /** In the order of their ends. */
  private final ArrayDeque<Window> windows = new ArrayDeque<>(1);

  /** The position of the last live message by the hash of its topic, while there is a window. */
  private Map<Long, Long> live = new LinkedHashMap<>(0);

  private long passed;

  /** A client subscribes. The window before it is closed. */
  Window open() {
    Window opened = new Window(windows.size() < MAX_WINDOWS ? passed : windows.removeLast().from);
    windows.add(opened);
    return opened;
  }

  /**
   * @param end no copy is behind this position; 0 if there is none at all
   */
  void close(Window window, long end) {
    window.end = end;
    if (end <= passed) {
      windows.remove(window);
      prune();
    }
  }

  /** A message that is no copy is next for the client. */
  void onLive(String topic, long position) {
    if (!windows.isEmpty()) {
      Long key = PublishOptions.group(topic);
      live.remove(key);
      live.put(key, position);
      if (live.size() > MAX_TOPICS) {
        live.remove(live.keySet().iterator().next());
      }
    }
  }

  boolean isOutdated(String topic, long position) {
    if (!live.isEmpty()) {
      for (Window window : windows) {
        if (position <= window.end) {
          return live.getOrDefault(PublishOptions.group(topic), 0L) > window.from;
        }
      }
    }
    return false;
  }

  /** A message of any kind was sent or dropped. */
  void onPassed(long position) {
    passed = Math.max(passed, position);
    if (!windows.isEmpty()) {
      prune();
    }
  }

  private void prune() {
    while (!windows.isEmpty() && windows.element().end <= passed) {
      windows.remove();
    }
    if (windows.isEmpty() && !live.isEmpty()) {
      live = new LinkedHashMap<>(0);
    }
  }
}
