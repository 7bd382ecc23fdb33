package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueSettings.Overflow;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.function.LongSupplier;

/**
 * The limits on the ready messages of a queue and on their bytes ({@code x-max-length}, {@code
 * x-max-length-bytes}). Depending on {@code x-overflow} they refuse new messages or drop old ones.
 */
final class LengthLimit {

  private final QueueContext queue;
  private final LongSupplier credit;

  /** Messages that were accepted and are not applied yet, and their bytes. */
  private long proposed;

  private long proposedBytes;

  /**
   * @param credit as {@link Dispatch#credit}
   */
  LengthLimit(QueueContext queue, LongSupplier credit) {
    this.credit = credit;
    this.queue = queue;
  }

  long proposed() {
    return proposed;
  }

  void onProposed(long bytes) {
    proposed++;
    proposedBytes += bytes;
  }

  /** A proposed message is in the queue, or is not going to be. */
  void onApplied(long bytes) {
    proposed--;
    proposedBytes -= bytes;
  }

  /** Whether no limit refuses messages that are published now. */
  boolean hasRoom(QueueSettings rules, long messages, long bytes) {
    return rules.overflow() == Overflow.DROP_HEAD
        || !rules.limitsLength()
        || !isFull(rules, messages, bytes);
  }

  /**
   * Whether a limit leaves no room for messages that no consumer is waiting for. Delayed messages
   * take room, and so do dead letters that stay until a queue takes them.
   */
  private boolean isFull(QueueSettings rules, long messages, long bytes) {
    long later = queue.messages().delayedCount();
    long laterBytes = queue.messages().delayedBytes();
    if (rules.keepsDeadLetters()) {
      later += queue.messages().letterCount();
      laterBytes += queue.messages().letterBytes();
    }

    long waiting =
        queue.messages().readyCount() + later + proposed - credit.getAsLong() + messages - 1;
    return waiting >= rules.maxLength()
        || (waiting >= 0
            && rules.maxBytes() != QueueSettings.UNLIMITED
            && queue.messages().readyBytes() + laterBytes + proposedBytes + bytes
                > rules.maxBytes());
  }

  /** Whether {@link #isExceeded} would hold if all messages were ready. */
  static boolean mayDrop(QueueMessages messages, QueueSettings settings) {
    return settings.overflow() == Overflow.DROP_HEAD
        && (messages.count() > settings.maxLength() || messages.payload() > settings.maxBytes());
  }

  /** Whether the oldest message has to go: the overflow does not refuse new ones instead. */
  boolean isExceeded(QueueSettings settings) {
    return settings.limitsLength()
        && settings.overflow() == Overflow.DROP_HEAD
        && (queue.messages().readyCount() > settings.maxLength()
            || queue.messages().readyBytes() > settings.maxBytes());
  }
}
