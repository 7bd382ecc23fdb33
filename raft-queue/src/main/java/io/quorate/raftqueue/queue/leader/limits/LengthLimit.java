package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.QueueSettings.Overflow;
import io.quorate.raftqueue.queue.leader.messages.MessageView;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.function.LongSupplier;

/**
 * The limits on the ready messages of a queue and on the bytes of their bodies ({@code
 * x-max-length}, {@code x-max-length-bytes}). Depending on {@code x-overflow} they refuse new
 * messages or drop old ones.
 */
public final class LengthLimit {

  /** How long consumers have for the burst of publishes that a move or a backup has held back. */
  private static final long CATCH_UP_MS = 2_000;

  private final QueueContext queue;
  private final LongSupplier credit;

  /** Messages that were accepted and are not applied yet, and their bytes. */
  private long proposed;

  private long proposedBytes;

  /** Those of them that have a delay, and their bytes. */
  private long proposedDelayed;

  private long proposedDelayedBytes;

  /** The timers of {@link #letConsumersCatchUp} that have not ended. */
  private int catchUps;

  /**
   * Ready messages beyond the limit that the broker itself has returned, and their bytes. They did
   * not count while they were away, so they push nothing out until they are delivered again.
   */
  private long spared;

  private long sparedBytes;

  /** A lower limit than these spares nothing. */
  private QueueSettings sparedUnder = QueueSettings.NONE;

  /** Whether all of them are spared until a current catalog tells the limit. */
  private boolean awaitsLimit;

  /**
   * @param credit as {@code Dispatch.credit}
   */
  public LengthLimit(QueueContext queue, LongSupplier credit) {
    this.credit = credit;
    this.queue = queue;
  }

  public long proposed() {
    return proposed;
  }

  public void onProposed(long bytes, boolean isDelayed) {
    if (isDelayed) {
      proposedDelayed++;
      proposedDelayedBytes += bytes;
    }
    proposed++;
    proposedBytes += bytes;
  }

  /** A proposed message is in the queue, or is not going to be. */
  public void onApplied(long bytes, boolean isDelayed) {
    if (isDelayed) {
      proposedDelayed--;
      proposedDelayedBytes -= bytes;
    }
    proposed--;
    proposedBytes -= bytes;
  }

  /** Whether no limit refuses messages that are published now. */
  public boolean hasRoom(QueueSettings rules, long messages, long bytes, boolean isDelayed) {
    return rules.overflow() == Overflow.DROP_HEAD
        || !rules.limitsLength()
        || !isFull(rules, messages, bytes, isDelayed, rules.keepsDeadLetters());
  }

  /** Whether a queue that refuses a message would take it if it had no waiting dead letters. */
  public boolean hasRoomWithoutLetters(QueueSettings rules, long bytes, boolean isDelayed) {
    return !isFull(rules, 1, bytes, isDelayed, false);
  }

  /** Whether one more message could push another out. No consumer is relied on to take one. */
  public boolean wouldDrop(QueueSettings rules, long bytes) {
    MessageView messages = queue.messages();
    return rules.dropsAt(
        messages.readyCount() + messages.delayedCount() + proposed + 1,
        messages.readyBytes() + messages.delayedBytes() + proposedBytes + bytes);
  }

  /**
   * The log does not say whether the excess was with consumers or about to be dropped. In doubt it
   * stays.
   */
  public void spareExcess(long maxUnacked) {
    if (maxUnacked > 0) {
      spare(maxUnacked, queue.messages().readyBytes());
    }
  }

  /** The broker has made these messages ready again. */
  public void spare(long messages, long bytes) {
    shrinkSpared(queue.settings());
    spared += messages;
    sparedBytes += bytes;
    if (!awaitsLimit) { // also without a limit: this node may have missed its policy
      awaitsLimit = true;
      learnLimit(queue.beginTurn());
    }
  }

  /** Notes the limit under which messages were spared. */
  public void learnLimit(Turn turn) {
    if (awaitsLimit && turn.requireLease()) {
      awaitsLimit = false;
      sparedUnder = turn.settings();
      shrinkSpared(sparedUnder);
    }
  }

  /** A ready message goes to a consumer. Returned messages are the first to go. */
  public void onTaken(long bytes) {
    spared = Math.max(0, spared - 1);
    sparedBytes = Math.max(0, sparedBytes - bytes);
  }

  public boolean sparesAny() {
    return spared > 0 || sparedBytes > 0;
  }

  /** Messages also leave in other ways, such as by a purge. */
  public void shrinkSpared(QueueSettings settings) {
    if (!awaitsLimit && sparesAny()) {
      boolean holds =
          settings.overflow() == Overflow.DROP_HEAD
              && settings.maxLength() >= sparedUnder.maxLength()
              && settings.maxBytes() >= sparedUnder.maxBytes();
      MessageView messages = queue.messages();
      spared = holds ? Math.min(spared, excess(messages.readyCount(), settings.maxLength())) : 0;
      sparedBytes =
          holds ? Math.min(sparedBytes, excess(messages.readyBytes(), settings.maxBytes())) : 0;
    }
  }

  private static long excess(long value, long limit) {
    return value > limit ? value - limit : 0;
  }

  /** For a short time, a queue with consumers drops nothing for its length. */
  public void letConsumersCatchUp() {
    if (!queue.settings().limitsLength()) {
      return;
    }
    catchUps++;
    queue.schedule(
        () -> {
          catchUps--;
          queue.touch();
        },
        CATCH_UP_MS);
  }

  /**
   * Whether a limit leaves no room for messages that no consumer is waiting for. Delayed messages
   * take room, and so do dead letters that stay until a queue takes them.
   */
  private boolean isFull(
      QueueSettings rules, long messages, long bytes, boolean isDelayed, boolean countsLetters) {
    long later = queue.messages().delayedCount();
    long laterBytes = queue.messages().delayedBytes();
    if (countsLetters) {
      later += queue.messages().letterCount();
      laterBytes += queue.messages().letterBytes();
    }

    if (isDelayed // no consumer's credit makes room for it
        && (later + proposedDelayed + messages > rules.maxLength()
            || laterBytes + proposedDelayedBytes + bytes > rules.maxBytes())) {
      return true;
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
  public static boolean mayDrop(QueueMessages messages, QueueSettings settings) {
    return settings.dropsAt(messages.count(), messages.bodyBytes());
  }

  /**
   * Whether the oldest message has to go: the overflow does not refuse new ones instead.
   *
   * @param held so many ready messages of average size do not count: {@code Deliverer.heldBack}
   */
  public boolean isExceeded(QueueSettings settings, long held) {
    if (!settings.limitsLength()) {
      return false;
    }
    long count = queue.messages().readyCount() - spared;
    long bytes = queue.messages().readyBytes() - sparedBytes;
    if (held > 0) {
      bytes = count <= held ? 0 : bytes / count * (count - held);
    }
    return dropsAt(settings, count - held, bytes);
  }

  /** As {@link #isExceeded}, if so many more messages and bytes were ready. */
  public boolean isExceededWith(QueueSettings settings, long messages, long bytes) {
    return dropsAt(
        settings,
        queue.messages().readyCount() - spared + messages,
        queue.messages().readyBytes() - sparedBytes + bytes);
  }

  private boolean dropsAt(QueueSettings settings, long messages, long bytes) {
    return settings.dropsAt(messages, bytes) && (catchUps == 0 || !queue.consumers().anyActive());
  }
}
