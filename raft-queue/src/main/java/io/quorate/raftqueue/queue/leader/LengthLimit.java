package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueSettings.Overflow;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.List;

/**
 * The limits on the ready messages of a queue and on their bytes ({@code x-max-length}, {@code
 * x-max-length-bytes}). Depending on {@code x-overflow} they refuse new messages or drop old ones.
 */
final class LengthLimit {

  private final FifoLeader queue;

  /** Messages that were accepted and are not applied yet, and their bytes. */
  private long proposed;

  private long proposedBytes;

  LengthLimit(FifoLeader queue) {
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
    long later = queue.rules.delays.count();
    long laterBytes = queue.rules.delays.bytes();
    if (rules.keepsDeadLetters()) {
      later += queue.deadLetters.count();
      laterBytes += queue.deadLetters.bytes();
    }
    long credit = queue.dispatch().credit(queue);
    long waiting = queue.readyCount() + later + proposed - credit + messages - 1;
    return waiting >= rules.maxLength()
        || (waiting >= 0
            && rules.maxBytes() != QueueSettings.UNLIMITED
            && queue.readyBytes() + laterBytes + proposedBytes + bytes > rules.maxBytes());
  }

  /** Whether {@link #takeExcess} would find any if all messages were ready. */
  static boolean mayDrop(QueueMessages messages, QueueSettings settings) {
    return settings.overflow() == Overflow.DROP_HEAD
        && (messages.count() > settings.maxLength() || messages.payload() > settings.maxBytes());
  }

  /** The oldest messages beyond the limits, unless the overflow refuses new ones instead. */
  List<Long> takeExcess(QueueMessages messages) {
    QueueSettings settings = queue.settings();
    if (!settings.limitsLength() || settings.overflow() != Overflow.DROP_HEAD) {
      return List.of();
    }
    long count = queue.readyCount();
    long bytes = settings.maxBytes() == QueueSettings.UNLIMITED ? 0 : queue.readyBytes();
    List<Long> dropped = new ArrayList<>();
    while (dropped.size() < MessageSize.MAX_POSITIONS // the rest when these are gone
        && (count > settings.maxLength() || bytes > settings.maxBytes())) {
      long position = queue.dispatch().oldest(queue, messages);
      if (position < 0) {
        break;
      }
      queue.leave(position);
      dropped.add(position);
      count--;
      bytes -= messages.payload(position);
    }
    return dropped;
  }
}
