package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** One tenant or one message group of a queue: see {@link QueueLanes}. */
final class Lane {
  /** In which lanes are served. No two lanes have the same {@link #turn}. */
  static final Comparator<Lane> ORDER =
      (one, other) -> {
        if (one.rank != other.rank) {
          return Integer.compare(one.rank, other.rank);
        }
        return one.load != other.load
            ? Integer.compare(one.load, other.load)
            : Long.compare(one.turn, other.turn);
      };

  /** The value of its messages in their column; 0 for the messages without one. */
  final long id;

  final ReadyPositions ready = new ReadyPositions();

  /** Its messages that a consumer has, or a transaction. */
  int unacked;

  /** Those of them that their consumers have not answered yet. */
  int working;

  /** Under which it is listed; null if it has no ready message. */
  @Nullable Object receiver;

  // They decide its place in that list, so they change only while it is not listed.
  int rank;
  int load;
  long turn;

  /** Of a group: the consumer that has all its unacknowledged messages; null if there is none. */
  @Nullable Consumer consumer;

  /** Of a group: its messages that wait for their retries; null if there is none. */
  @Nullable ReadyPositions retries;

  /** Of a tenant: while its rate holds its ready messages back, the bucket that it waits with. */
  @Nullable TokenBucket emptyBucket;

  Lane(long id, long turn) {
    this.id = id;
    this.turn = turn;
  }

  /** The position of its next message, if it has one. */
  long next() {
    return ReadyPositions.position(ready.first());
  }

  boolean isUnused() {
    return ready.count() == 0 && unacked == 0 && retries == null;
  }
}
