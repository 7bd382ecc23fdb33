package io.quorate.raftqueue.queue;

import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.UnfinishedCancellation;
import io.quorate.raftqueue.digest.Digest;
import java.util.ArrayDeque;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The cancellations of a queue that had more messages than their entry could remove. No leader
 * releases a message that one of them can remove. Each has removed a message, which bounds them.
 */
public final class Cancellations {

  /** In the digest they follow all columns that a message will ever have. */
  static final int DIGEST_COLUMN = 102;

  private final long queueId;
  private final Digest digest;

  /** In the order of the log, in which their times rise. */
  private final ArrayDeque<UnfinishedCancellation> unfinished = new ArrayDeque<>(0);

  /** No part of the state. */
  private long rounds;

  Cancellations(long queueId, Digest digest) {
    this.queueId = queueId;
    this.digest = digest;
  }

  public boolean isEmpty() {
    return unfinished.isEmpty();
  }

  /** Messages that are due up to this time are safe from them. There has to be one. */
  public long earliestMs() {
    return unfinished.getFirst().getAfterMs();
  }

  /** The time of the last one. There has to be one. */
  public long latestMs() {
    return unfinished.getLast().getAfterMs();
  }

  public boolean hasKey(long key) {
    return anyMatch(one -> one.getKey() == key);
  }

  boolean anyMatch(Predicate<UnfinishedCancellation> test) {
    return unfinished.stream().anyMatch(test);
  }

  /** Rises whenever they have continued. */
  public long rounds() {
    return rounds;
  }

  void add(UnfinishedCancellation last) {
    unfinished.add(last);
    digest.add(hash(last));
  }

  UnfinishedCancellation first() {
    return unfinished.getFirst();
  }

  /**
   * @param rest null if the first one has ended
   */
  void replaceFirst(@Nullable UnfinishedCancellation rest) {
    rounds++;
    digest.add(-hash(unfinished.remove()));
    if (rest != null) {
      unfinished.addFirst(rest);
      digest.add(hash(rest));
    }
  }

  void addTo(QueueRecord.Builder record) {
    record.addAllCancellations(unfinished);
  }

  /** The queue is deleted. */
  void delete() {
    unfinished.forEach(one -> digest.add(-hash(one)));
  }

  private long hash(UnfinishedCancellation one) {
    long hash = one.getKey() + one.getAfterMs() + (one.getBelowPosition() << 20);
    return Digest.value(queueId, one.getFromPosition(), DIGEST_COLUMN, hash);
  }
}
