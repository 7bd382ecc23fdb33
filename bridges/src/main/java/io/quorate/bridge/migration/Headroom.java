package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.catalog.QueueSettings;

/**
 * What a bridge may still push into a queue of RabbitMQ that drops its head. Such a queue confirms
 * every message, so only its length tells that another one would be pushed out. Without I/O, and
 * for one thread.
 */
final class Headroom {
  /** RabbitMQ's own publishers use the room too. */
  private static final long VALID_MS = 500;

  /** The limits at which a queue drops its head. */
  record Capacity(long messages, long bytes) {
    static final Capacity ANY = new Capacity(QueueSettings.UNLIMITED, QueueSettings.UNLIMITED);

    static Capacity of(QueueSettings settings) {
      return settings.overflow() == QueueSettings.Overflow.DROP_HEAD
          ? new Capacity(settings.maxLength(), settings.maxBytes())
          : ANY;
    }
  }

  private long messages;
  private long bytes;
  private boolean isEmpty;
  private long validUntilMs = Long.MIN_VALUE;

  /** The bytes that RabbitMQ's management API may not show yet: of this period and the last. */
  private long newerBytes;

  private long olderBytes;
  private long periodEndMs = Long.MIN_VALUE;

  /**
   * @param ready the present length of the queue, with all that was pushed
   * @param listed has the only figure of bytes, which is seconds old
   */
  void measure(Capacity capacity, long ready, RabbitSide.Use listed, long nowMs) {
    isEmpty = ready == 0;
    if (nowMs >= periodEndMs) {
      olderBytes = newerBytes;
      newerBytes = 0;
      periodEndMs = nowMs + Polls.LAG_MS;
    }
    messages = capacity.messages() - ready;
    if (isEmpty || capacity.bytes() == QueueSettings.UNLIMITED) {
      bytes = capacity.bytes();
    } else if (listed.ready() == 0 || listed.readyBytes() < 0) {
      bytes = 0;
    } else {
      double growth = Math.max(1, (double) ready / listed.ready());
      bytes = capacity.bytes() - (long) (growth * listed.readyBytes()) - olderBytes - newerBytes;
    }
    validUntilMs = nowMs + VALID_MS;
  }

  /** An empty queue has nothing to lose, whatever its limits are. */
  boolean fits(long size, long nowMs) {
    return nowMs <= validUntilMs && (isEmpty || (messages > 0 && bytes >= size));
  }

  void take(long size) {
    isEmpty = false;
    messages--;
    bytes -= size;
    newerBytes += size;
  }
}
