package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.link.v1.RemovalCount;
import io.quorate.link.v1.RemovalCount.Part;
import io.quorate.link.v1.RemovalCount.Rule;
import io.quorate.link.v1.RemovalCount.Stage;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.Exit;
import io.quorate.raftqueue.queue.LimitHistory;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.Removal;
import io.quorate.raftqueue.queue.leader.limits.DeliveryLimit;
import io.quorate.raftqueue.queue.leader.limits.Expiry;
import io.quorate.raftqueue.queue.leader.messages.Attempts;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One step of the count of the waiting messages that other settings would remove, and that the
 * present ones keep. It changes nothing and reads no page.
 *
 * <p>It follows the order of {@link QueueRules}: expired messages go first, and the length limit
 * then takes the oldest of the lowest priority. A message beyond the delivery limit takes room
 * until its next delivery.
 */
final class RemovalCounter {

  /** What expires within this time is counted too, since an operator needs as long to answer. */
  private static final long SOON_MS = 60_000;

  private final FifoLeader queue;
  private final QueueMessages messages;
  private final QueueSettings present;
  private final QueueSettings next;
  private final LimitHistory history;
  private final RemovalCount.Builder count;
  private long steps;

  RemovalCounter(FifoLeader queue, QueueSettings next, RemovalCount.Builder count) {
    QueueState state = Objects.requireNonNull(queue.state());
    this.queue = queue;
    this.messages = state.messages();
    this.present = queue.settings();
    this.next = next;
    this.history = queue.recorded().historyWith(next);
    this.count = count;
  }

  /** Returns how many messages it has looked at. */
  long run(long maxSteps) {
    if (count.getNowMs() == 0) {
      count.setNowMs(queue.clusterTimeMs());
    }
    if (count.getStage() == Stage.UNFIT && countUnfit(maxSteps)) {
      count.setStage(Stage.EXCESS).setPosition(0);
      count.setPriority(queue.states.hasPriorities() ? Long.MIN_VALUE : 0);
    }
    if (count.getStage() == Stage.EXCESS && countExcess(maxSteps)) {
      countUnused();
      count.setStage(Stage.DONE);
    }
    return steps;
  }

  /** Returns whether it has reached the end. */
  private boolean countUnfit(long maxSteps) {
    if (next.messageTtl() >= present.messageTtl()
        && !next.allowsFewerDeliveriesThan(present)
        && !next.endsHoldOf(present)) {
      return true;
    }
    long position = messages.firstFrom(count.getPosition());
    for (; position >= 0 && steps < maxSteps; position = messages.firstFrom(position + 1)) {
      steps++;
      Part.Builder part = partOfUnfit(position);
      if (part != null) {
        add(part, position, 1);
        if (isExpiredNow(part) && queue.states.isReady(position)) {
          leave(position);
        }
      }
    }
    count.setPosition(position);
    return position < 0;
  }

  /** Null unless the time to live or the delivery limit would end a message. */
  private Part.@Nullable Builder partOfUnfit(long position) {
    Expiry expiry = queue.rules.expiry;
    long endMs = expiry.endIfWaiting(messages, position, next);
    boolean endsSoon =
        endMs <= count.getNowMs() + SOON_MS
            && endMs < expiry.endIfWaiting(messages, position, present);
    if (endsSoon && endMs <= count.getNowMs()) {
      return part(Rule.MESSAGE_TTL, 0, isAskedFor(Removal.EXPIRED, position, count.getNowMs()));
    } else if (isExhausted(position, next) && !isExhausted(position, present)) {
      return part(Rule.DELIVERY_LIMIT, 0, false);
    }
    return endsSoon
        ? part(Rule.MESSAGE_TTL, SOON_MS, isAskedFor(Removal.EXPIRED, position, endMs))
        : null;
  }

  private boolean isExhausted(long position, QueueSettings settings) {
    return DeliveryLimit.isExceeded(Attempts.used(messages, position, settings), settings)
        && (queue.states.isReady(position) || queue.states.awaitsRetry(messages, position));
  }

  private static boolean isExpiredNow(Part.Builder part) {
    return part.getRule() == Rule.MESSAGE_TTL && part.getWithinMs() == 0;
  }

  /** Walks through the queue once for each priority. Returns whether the rest fits. */
  private boolean countExcess(long maxSteps) {
    if (!DropLimits.of(next).lowerThan(DropLimits.of(present)).limitsLength()) {
      return true;
    }
    while (next.dropsAt(
        queue.states.readyCount() - count.getLeaving(),
        queue.states.readyBytes() - count.getLeavingBytes())) {
      if (steps >= maxSteps) {
        return false;
      }
      steps++;
      long position = messages.firstFrom(count.getPosition());
      if (position >= 0) {
        count.setPosition(position + 1);
        countIfNext(position);
      } else if (count.hasNextPriority()) {
        count.setPriority(count.getNextPriority()).clearNextPriority().setPosition(0);
      } else {
        break;
      }
    }
    return true;
  }

  private void countIfNext(long position) {
    long priority = messages.value(Column.PRIORITY, position);
    if (priority > count.getPriority()
        && (!count.hasNextPriority() || priority < count.getNextPriority())) {
      count.setNextPriority(priority);
    }
    if (priority != count.getPriority() || !queue.states.isReady(position)) {
      return;
    }
    Part.Builder earlier = partOfUnfit(position);
    if (earlier == null || !isExpiredNow(earlier)) {
      if (earlier != null) {
        add(earlier, position, -1);
      }
      boolean isAskedFor = isAskedFor(Removal.OVER_LENGTH, position, count.getNowMs());
      add(part(Rule.LENGTH_LIMIT, 0, isAskedFor), position, 1);
      leave(position);
    }
  }

  /** A queue that nobody uses is deleted with all that the other rules leave in it. */
  private void countUnused() {
    long presentMs = next.endsHoldOf(present) ? QueueSettings.UNLIMITED : present.expires();
    if (next.expires() < presentMs && !queue.consumers().anyActive()) {
      long rest = messages.count() - queue.letterCount();
      long restBytes = messages.payload() - queue.letterBytes(); // with the letters' properties
      for (Part part : count.getPartsList()) {
        rest -= part.getMessages();
        restBytes -= part.getBytes();
      }
      part(Rule.EXPIRES, queue.rules.lease.remainingMs(next), false)
          .setMessages(rest)
          .setBytes(restBytes);
    }
  }

  private boolean isAskedFor(Removal removal, long position, long atMs) {
    return Exit.of(removal, messages, history, position, atMs).fate() == Exit.Fate.ASKED_FOR;
  }

  private Part.Builder part(Rule rule, long withinMs, boolean isAskedFor) {
    for (Part.Builder part : count.getPartsBuilderList()) {
      if (part.getRule() == rule
          && part.getWithinMs() == withinMs
          && part.getIsAskedFor() == isAskedFor) {
        return part;
      }
    }
    return count.addPartsBuilder().setRule(rule).setWithinMs(withinMs).setIsAskedFor(isAskedFor);
  }

  private void add(Part.Builder part, long position, int sign) {
    part.setMessages(part.getMessages() + sign)
        .setBytes(part.getBytes() + sign * messages.payload(position));
  }

  private void leave(long position) {
    count
        .setLeaving(count.getLeaving() + 1)
        .setLeavingBytes(count.getLeavingBytes() + messages.bodySize(position));
  }
}
