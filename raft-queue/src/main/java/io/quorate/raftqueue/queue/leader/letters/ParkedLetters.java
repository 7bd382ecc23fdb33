package io.quorate.raftqueue.queue.leader.letters;

import io.quorate.log.v1.Operation;
import io.quorate.log.v1.ParkLetters;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.List;

/**
 * The dead letters of a queue that wait outside the order of numbers, since no queue wants them. A
 * target can remember only so many gaps in the numbers; a parked dead letter leaves none. It gets a
 * new number for its next attempt, and takes no memory here until then.
 */
final class ParkedLetters {

  private final long queueId;
  private final LeaderContext context;
  private long count;

  /** The last one that was resumed: all have their turn. */
  private long lastResumed;

  ParkedLetters(long queueId, LeaderContext context) {
    this.queueId = queueId;
    this.context = context;
  }

  long count() {
    return count;
  }

  void add(long change) {
    count += change;
  }

  void park(List<Long> positions) {
    append(positions, false);
  }

  /** Gives the next ones new numbers. The last of them may exceed {@code maxBytes}. */
  void resume(QueueMessages messages, int max, long maxBytes) {
    List<Long> next = findAfter(messages, lastResumed, max);
    if (next.isEmpty()) {
      next = findAfter(messages, 0, max);
    }
    int taken = 0;
    for (long bytes = 0; taken < next.size() && bytes < maxBytes; taken++) {
      bytes += messages.payload(next.get(taken));
    }
    if (taken > 0) {
      lastResumed = next.get(taken - 1);
      append(next.subList(0, taken), true);
    }
  }

  private static List<Long> findAfter(QueueMessages messages, long after, int max) {
    List<Long> found = new ArrayList<>();
    long first = messages.firstFrom(after + 1);
    long firstChunk = first < 0 ? Long.MAX_VALUE : messages.chunkOf(first);
    for (long chunk : messages.chunksWith(Column.DEAD_LETTER)) {
      if (chunk >= firstChunk && found.size() < max) {
        messages.forEachValue(
            chunk,
            Column.DEAD_LETTER,
            (position, value) -> {
              if (position > after && DeadLetter.isParked(value) && found.size() < max) {
                found.add(position);
              }
            });
      }
    }
    return found;
  }

  private void append(List<Long> positions, boolean resume) {
    context.append(
        Operation.newBuilder()
            .setParkLetters(
                ParkLetters.newBuilder()
                    .setQueueId(queueId)
                    .addAllPositions(positions)
                    .setResume(resume)));
  }
}
