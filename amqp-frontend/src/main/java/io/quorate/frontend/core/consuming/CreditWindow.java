package io.quorate.frontend.core.consuming;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.settings.SettingValues;

/**
 * Limits the deliveries in flight from a queue to a consumer, in number and in bytes: memory per
 * consumer is bounded whatever its prefetch. The queue sends no more messages than were granted,
 * and pauses when the bytes exceed the window until some are written to the socket.
 *
 * <p>Grants halves of the window: one call of the broker for many messages.
 */
public final class CreditWindow {

  private final int maxMessages;
  private final long maxBytes;
  private int inFlight;
  private long writtenBytes;

  CreditWindow(int maxMessages, long maxBytes) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
  }

  static CreditWindow of(SettingValues settings) {
    return new CreditWindow(
        settings.get(AmqpSettings.PREFETCH_WINDOW),
        settings.get(AmqpSettings.PREFETCH_WINDOW_BYTES));
  }

  public long maxBytes() {
    return maxBytes;
  }

  /** Deliveries that were granted and have not arrived yet. */
  void delivered(int messages) {
    inFlight -= messages;
  }

  /** Delivered bytes were written to the socket. */
  void written(long bytes) {
    writtenBytes += bytes;
  }

  /**
   * The credit to grant now; it counts as in flight from here on.
   *
   * @param room deliveries that the consumer's prefetch allows, those in flight included
   */
  public int grant(long room) {
    int wanted = (int) Math.min(maxMessages, room);
    return inFlight > wanted / 2 ? 0 : grantUpTo(wanted);
  }

  /** As {@link #grant}, but grants less than half a window too. */
  int grantAll(long room) {
    return grantUpTo((int) Math.min(maxMessages, room));
  }

  private int grantUpTo(int wanted) {
    int grant = Math.max(0, wanted - inFlight);
    inFlight += grant;
    return grant;
  }

  /** Granted messages that have not arrived yet. */
  public int inFlight() {
    return inFlight;
  }

  /** The queue has taken back what it was granted. */
  public void drained() {
    inFlight = 0;
  }

  /** Whether to report written bytes to the queue although no credit is granted. */
  boolean shouldReportWritten() {
    // While memory is short, the queue sends only to consumers with less than a small message.
    return writtenBytes >= Math.max(1, Math.min(MemoryBudget.SMALL_BYTES, maxBytes / 2));
  }

  /** The bytes written since the last call. */
  long takeWritten() {
    long bytes = writtenBytes;
    writtenBytes = 0;
    return bytes;
  }
}
