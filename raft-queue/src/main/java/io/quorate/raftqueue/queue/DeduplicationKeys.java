package io.quorate.raftqueue.queue;

import io.quorate.log.v1.ForgetKeys;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.QueueRecord;
import io.quorate.raftqueue.api.KeyHeaders;
import io.quorate.raftqueue.queue.storage.Digest;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * The keys by which a queue knows duplicates. A key counts while its message is in the queue, or is
 * in the <em>window</em> until its time ends or newer ones push it out.
 *
 * <p>Apply looks a key up, since the leader does not know which messages before it will be stored.
 * Times and sizes come from the leader. The bounds decide the replicated state.
 */
public final class DeduplicationKeys {

  /** The time of a key that counts while its message is in the queue. */
  public static final long WHILE_QUEUED = Long.MAX_VALUE;

  /** The time of a key that only newer ones push out of the window. */
  public static final long WITHOUT_END = Long.MAX_VALUE - 1;

  /** Memory of a key, with its places in the map and the set. */
  public static final int KEY_BYTES = 128;

  /** Keys that one operation forgets, so that it does not stall its shard. */
  static final int MAX_FORGOTTEN = 20_000;

  /** In the digest they follow all columns that a message will ever have. */
  static final int DIGEST_COLUMN = 101;

  private static final int NUMBERS_OF_KEY = 4;

  /** What the keys of all queues of a shard take. */
  static final class Total {
    long bytes;
  }

  /** Equal and ordered by the hash alone: a map then stays fast for keys chosen to collide. */
  private record Key(long high, long low, long untilMs, long position) implements Comparable<Key> {
    static final Comparator<Key> BY_END =
        Comparator.comparingLong(Key::untilMs).thenComparingLong(Key::position);

    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && high == key.high && low == key.low;
    }

    @Override
    public int hashCode() {
      return Long.hashCode(low);
    }

    @Override
    public int compareTo(Key other) {
      return high != other.high ? Long.compare(high, other.high) : Long.compare(low, other.low);
    }
  }

  private final long queueId;
  private final Total total;
  private final Digest digest;
  private final Map<Key, Key> keys = new HashMap<>();

  /** The window comes first. */
  private final TreeSet<Key> byEnd = new TreeSet<>(Key.BY_END);

  private int windowSize;

  DeduplicationKeys(long queueId, Total total, Digest digest) {
    this.queueId = queueId;
    this.total = total;
    this.digest = digest;
  }

  void restore(QueueRecord record) {
    for (int i = 0; i < record.getKeysCount(); i += NUMBERS_OF_KEY) {
      put(
          new Key(
              record.getKeys(i),
              record.getKeys(i + 1),
              record.getKeys(i + 2),
              record.getKeys(i + 3)));
    }
  }

  void addTo(QueueRecord.Builder record) {
    for (Key key : byEnd) {
      record.addKeys(key.high).addKeys(key.low).addKeys(key.untilMs).addKeys(key.position);
    }
  }

  public int windowSize() {
    return windowSize;
  }

  public long bytes() {
    return (long) keys.size() * KEY_BYTES;
  }

  /** When the next key ends, in milliseconds since 1970; {@code Long.MAX_VALUE} if none does. */
  public long nextEndMs() {
    long end = byEnd.isEmpty() ? WITHOUT_END : byEnd.first().untilMs;
    return end < WITHOUT_END ? end : Long.MAX_VALUE;
  }

  boolean isDuplicate(KeyRule rule) {
    Key known = keys.get(new Key(rule.getHigh(), rule.getLow(), 0, 0));
    return known != null && known.untilMs > rule.getNowMs() && !rule.getIsDeadLetter();
  }

  /** The queue has stored a message that is no duplicate. */
  void add(KeyRule rule, long position) {
    Key key = new Key(rule.getHigh(), rule.getLow(), rule.getUntilMs(), position);
    Key earlier = keys.get(key);
    if (earlier != null) {
      remove(earlier);
    }
    boolean isWindowFull =
        key.untilMs != WHILE_QUEUED && windowSize >= Math.max(1, rule.getWindowSize());
    if (isWindowFull || keys.size() >= KeyHeaders.MAX_KEYS) {
      remove(byEnd.first());
    }
    put(key);
  }

  /** A message has left the queue, or has become a letter. */
  void onLeft(long position) {
    Key key = keys.size() == windowSize ? null : byEnd.ceiling(whileQueued(position));
    if (key != null && key.position == position) {
      remove(key);
    }
  }

  void onPurged(LongPredicate isQueued) {
    byEnd.tailSet(whileQueued(0)).stream()
        .filter(key -> !isQueued.test(key.position))
        .toList()
        .forEach(this::remove);
  }

  private static Key whileQueued(long position) {
    return new Key(0, 0, WHILE_QUEUED, position);
  }

  void forget(ForgetKeys forget) {
    for (int left = MAX_FORGOTTEN; left > 0 && windowSize > 0; left--) {
      if (byEnd.first().untilMs > forget.getUpToMs() && windowSize <= forget.getWindowSize()) {
        return;
      }
      remove(byEnd.first());
    }
  }

  /** The queue is deleted. */
  void delete() {
    byEnd.forEach(key -> count(key, -1));
  }

  private void put(Key key) {
    keys.put(key, key);
    byEnd.add(key);
    count(key, 1);
  }

  private void remove(Key key) {
    keys.remove(key);
    byEnd.remove(key);
    count(key, -1);
  }

  private void count(Key key, int sign) {
    windowSize += key.untilMs == WHILE_QUEUED ? 0 : sign;
    total.bytes += (long) sign * KEY_BYTES;
    digest.add(
        sign
            * Digest.value(queueId, key.position, DIGEST_COLUMN, key.high + key.low + key.untilMs));
  }
}
