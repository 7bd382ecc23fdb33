package io.quorate.chaos.backlog.judge;

import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * What the clients did with one queue. Its messages are numbered from 0 in the order of publishing.
 * It gets at most one purge or one limit, while it has neither a consumer nor a publisher. A
 * restore from the trash comes before that, and before any delivery.
 */
public final class QueueBook {
  final NavigableSet<Integer> confirmed = new TreeSet<>();
  final NavigableSet<Integer> delivered = new TreeSet<>();

  /** The confirmed messages that were waiting when the queue was purged. */
  final NavigableSet<Integer> purged = new TreeSet<>();

  /** The messages below this number have returned from the trash. */
  int restored;

  /** How many restored messages came again without the flag {@code redelivered}. */
  int restoredTwice;

  /** How many restored messages came for the first time after a later message. */
  int restoredLate;

  final String name;
  int sent;
  int damaged;
  int purgeCount;
  int limit = Integer.MAX_VALUE;
  boolean isDrained;

  QueueBook(String name) {
    this.name = name;
  }

  public String name() {
    return name;
  }

  /** Returns the number of the next message. */
  public int sent() {
    return sent;
  }

  public void onSent(int count) {
    sent += count;
  }

  /** The broker has confirmed so many messages, which were the last ones sent. */
  public void onConfirmed(int count) {
    IntStream.range(sent - count, sent).forEach(confirmed::add);
  }

  public void onDelivered(int number, boolean isRedelivered) {
    boolean isFirst = delivered.add(number);
    if (number < restored && !isFirst && !isRedelivered) {
      restoredTwice++;
    } else if (number < restored && isFirst && number < delivered.last()) {
      restoredLate++;
    }
  }

  /** All messages so far were removed and restored, and a consumer takes them next. */
  public void onRestored() {
    restored = sent;
  }

  public void onDamaged() {
    damaged++;
  }

  /** The broker has answered a purge with this count. */
  public void onPurged(int count) {
    purgeCount = count;
    purged.addAll(confirmed);
    purged.removeAll(delivered);
  }

  /** From now on, the queue drops its oldest messages beyond this length. */
  public void onLimited(int length) {
    limit = length;
  }

  /** A consumer has taken messages until the broker called the queue empty. */
  public void onDrained() {
    isDrained = true;
  }
}
