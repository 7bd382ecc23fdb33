package io.quorate.raftqueue.queue.leader.moves;

import io.quorate.log.v1.MovePart;
import io.quorate.log.v1.MovedRange;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.storage.MessageRanges;
import io.quorate.raftqueue.queue.storage.MessageRanges.Span;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Cuts the messages of a queue into parts for another shard, in rounds. A round goes through all
 * positions and takes the spans that differ from the round before. Each body is taken once.
 *
 * <p>Invariant: after a round in which the queue has not changed, the parts so far make an equal
 * copy.
 */
final class QueueCopier {

  /** Why {@link #fill} has returned. */
  enum Stop {
    FULL,
    ROUND_ENDED,
    /** The caller is called back. */
    WAITING
  }

  /** Pause after a page that cannot be read: another replica has to repair it. */
  private static final long REPAIR_MS = 200;

  private final LeaderContext context;
  private Set<Span> lastRound = Set.of();
  private Set<Span> thisRound = new HashSet<>();
  private long cursor = 1;
  private long roundEnd;
  private long copiedBelow;

  /** Bodies of the next span that were read from pages. */
  private final Map<Long, Message> read = new HashMap<>();

  private MovePart.Builder part = MovePart.newBuilder();
  private long partBytes;

  /**
   * @param copiedBelow the target has the bodies below this position
   */
  QueueCopier(LeaderContext context, long copiedBelow) {
    this.context = context;
    this.copiedBelow = copiedBelow;
  }

  long copiedBelow() {
    return copiedBelow;
  }

  /** Only after the end of a round. */
  void beginRound(QueueMessages messages) {
    lastRound = thisRound;
    thisRound = new HashSet<>();
    cursor = 1;
    roundEnd = messages.nextPosition();
  }

  /** The ranges since the last call. */
  MovePart.Builder takePart() {
    MovePart.Builder taken = part;
    part = MovePart.newBuilder();
    partBytes = 0;
    return taken;
  }

  Stop fill(QueueMessages messages, int maxBytes, Runnable resume) {
    for (int steps = 0; cursor < roundEnd; steps++) {
      if (partBytes >= maxBytes) {
        return Stop.FULL;
      }
      if (steps == context.bounds().burstSteps()) {
        context.schedule(resume, 0);
        return Stop.WAITING;
      }
      Span span = MessageRanges.spanFrom(messages, cursor);
      if (!lastRound.contains(span) && !add(messages, span, resume)) {
        return Stop.WAITING;
      }
      thisRound.add(span);
      cursor = span.to();
    }
    return Stop.ROUND_ENDED;
  }

  /** False if bodies have to be read first. The span may be another one by then. */
  private boolean add(QueueMessages messages, Span span, Runnable resume) {
    List<Message> bodies = new ArrayList<>();
    List<Long> missing = new ArrayList<>();
    for (long position :
        MessageRanges.positions(messages, Math.max(span.from(), copiedBelow), span.to())) {
      QueuedMessage loaded = messages.get(position);
      Message body = loaded == null ? read.get(position) : loaded.message();
      if (body == null) {
        missing.add(position);
      } else {
        bodies.add(body);
      }
    }
    if (!missing.isEmpty()) {
      read(messages, missing, resume);
      return false;
    }
    MovedRange range = MessageRanges.describe(messages, span).addAllMessages(bodies).build();
    part.addRanges(range);
    partBytes += range.getSerializedSize();
    copiedBelow = Math.max(copiedBelow, span.to());
    read.clear();
    return true;
  }

  private void read(QueueMessages messages, List<Long> positions, Runnable resume) {
    read.keySet().removeIf(position -> !messages.has(position));
    long[] pauseMs = {0};
    context
        .state()
        .store()
        .peek(
            messages,
            positions,
            (position, message) -> {
              if (message == null) {
                pauseMs[0] = REPAIR_MS;
              } else {
                read.put(position, message);
              }
              return message != null;
            },
            () -> context.schedule(resume, pauseMs[0]));
  }
}
