package io.quorate.raftqueue.queue;

import io.quorate.log.v1.ForgetKeys;
import io.quorate.log.v1.KeyExchange;
import io.quorate.log.v1.KeyOrigin;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.KeyRulesRecord;
import io.quorate.log.v1.KeySettings;
import io.quorate.log.v1.QueueRecord;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.digest.Digest;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys by which a queue knows duplicates. A key counts while its message is in the queue, or is
 * in the <em>window</em> until its time ends or newer ones push it out.
 *
 * <p>Apply looks a key up, since the leader does not know which messages before it will be stored.
 * Times and sizes come from the leader. The bounds decide the replicated state.
 *
 * <p>Invariant: from level 3 on, the end of each key is the {@link #endOf} the latest settings that
 * a leader has written.
 */
public final class DeduplicationKeys {

  /** The time of a key that counts while its message is in the queue. */
  public static final long WHILE_QUEUED = Long.MAX_VALUE;

  /** The time of a key that only newer ones push out of the window. */
  public static final long WITHOUT_END = Long.MAX_VALUE - 1;

  /** About the memory of a key, with its places in the map and the set. */
  public static final int KEY_BYTES = 128;

  /** Keys that one operation forgets, so that it does not stall its shard. */
  static final int MAX_FORGOTTEN = 20_000;

  /** In the digest they follow all columns that a message will ever have. */
  static final int DIGEST_COLUMN = 101;

  private static final int NUMBERS_OF_KEY = 4;
  private static final int MAX_SHARED_ORIGINS = 64;

  /** What the keys of all queues of a shard take. */
  static final class Total {
    long bytes;
  }

  /**
   * Equal and ordered by the hash alone: a map then stays fast for keys chosen to collide.
   *
   * @param origin null for a key from level 2, of which only the end is known
   */
  private record Key(
      long high, long low, long untilMs, long position, long storedMs, @Nullable KeyOrigin origin)
      implements Comparable<Key> {
    static final Comparator<Key> BY_END =
        Comparator.comparingLong(Key::untilMs).thenComparingLong(Key::position);

    @Nullable KeyExchange source() {
      return origin != null && origin.hasSource() ? origin.getSource() : null;
    }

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

  /** Most keys have equal origins, which share their memory. */
  private final Map<KeyOrigin, KeyOrigin> sharedOrigins = new HashMap<>();

  /** How many keys have come through each exchange. */
  private final Map<KeyExchange, Integer> sources = new HashMap<>();

  private final LongPredicate isQueued;
  private int windowSize;

  /** Null until a leader has written them. */
  private @Nullable KeySettings settings;

  /**
   * @param isQueued whether the message at a position is in the queue, and no letter
   */
  DeduplicationKeys(long queueId, Total total, Digest digest, LongPredicate isQueued) {
    this.isQueued = isQueued;
    this.queueId = queueId;
    this.total = total;
    this.digest = digest;
  }

  /** When the key of a message ends. The queue's settings come before those of the exchange. */
  public static long endOf(KeySettings settings, KeyOrigin origin, long storedMs) {
    long ttlMs = firstSet(settings.getTtlMs(), origin.getExchangeTtlMs());
    if (ttlMs == 0 && settings.getSize() == 0 && origin.getExchangeSize() == 0) {
      return WHILE_QUEUED;
    }
    ttlMs = firstSet(origin.getTtlMs(), ttlMs);
    return ttlMs == 0 ? WITHOUT_END : storedMs + ttlMs;
  }

  /** How many keys the window may have when such a key enters it. */
  public static long capacity(KeySettings settings, KeyOrigin origin) {
    return firstSet(settings.getSize(), firstSet(origin.getExchangeSize(), KeyHeaders.MAX_KEYS));
  }

  private static long firstSet(long first, long second) {
    return first != 0 ? first : second;
  }

  /** Whether the lists of keys in a record fit each other. */
  public static boolean isValid(QueueRecord record) {
    KeyRulesRecord rules = record.getKeyRules();
    int withRules = record.hasKeyRules() ? record.getKeysCount() / NUMBERS_OF_KEY : 0;
    return record.getKeysCount() % NUMBERS_OF_KEY == 0
        && rules.getOriginNumbersCount() == withRules
        && rules.getStoredMsCount() == withRules
        && rules.getOriginNumbersList().stream()
            .allMatch(number -> number >= 0 && number <= rules.getOriginsCount());
  }

  void restore(QueueRecord record) {
    KeyRulesRecord rules = record.getKeyRules();
    settings = record.hasKeyRules() ? rules.getSettings() : null;
    for (int i = 0; i < record.getKeysCount() / NUMBERS_OF_KEY; i++) {
      int first = i * NUMBERS_OF_KEY;
      int origin = record.hasKeyRules() ? rules.getOriginNumbers(i) : 0;
      put(
          new Key(
              record.getKeys(first),
              record.getKeys(first + 1),
              record.getKeys(first + 2),
              record.getKeys(first + 3),
              origin == 0 ? 0 : rules.getStoredMs(i),
              origin == 0 ? null : rules.getOrigins(origin - 1)));
    }
  }

  void addTo(QueueRecord.Builder record) {
    KeyRulesRecord.Builder rules =
        settings == null || keys.isEmpty()
            ? null
            : record.getKeyRulesBuilder().setSettings(settings);
    Map<KeyOrigin, Integer> numbers = new HashMap<>();
    for (Key key : byEnd) {
      record.addKeys(key.high).addKeys(key.low).addKeys(key.untilMs).addKeys(key.position);
      if (rules != null) {
        KeyOrigin origin = key.origin;
        if (origin != null && numbers.putIfAbsent(origin, numbers.size() + 1) == null) {
          rules.addOrigins(origin);
        }
        rules
            .addOriginNumbers(origin == null ? 0 : numbers.getOrDefault(origin, 0))
            .addStoredMs(key.storedMs);
      }
    }
  }

  /** The exchanges through which its keys have come, in no order. */
  public Set<KeyExchange> sources() {
    return sources.isEmpty() ? Set.of() : Collections.unmodifiableSet(sources.keySet());
  }

  /** Null if the key is unknown, or has come through no exchange. */
  public @Nullable KeyExchange sourceOf(long high, long low) {
    Key known = sources.isEmpty() ? null : keys.get(new Key(high, low, 0, 0, 0, null));
    return known == null ? null : known.source();
  }

  /** The position of the message with whose removal a key ends; 0 if there is none. */
  public long holderOf(long high, long low) {
    Key known = keys.size() == windowSize ? null : keys.get(new Key(high, low, 0, 0, 0, null));
    return known == null || known.untilMs != WHILE_QUEUED ? 0 : known.position;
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

  /** Whether any key has its end from other settings. */
  public boolean isBehind(KeySettings present) {
    return settings != null && !keys.isEmpty() && !settings.equals(present);
  }

  /**
   * Gives all keys the ends that they have under other settings. A key that has ended does not come
   * back. This takes one step, as a purge does, so that no lookup meets keys of two rules.
   */
  void follow(KeySettings present, long nowMs) {
    boolean isBehind = isBehind(present);
    settings = present;
    if (isBehind) {
      computeEnds(present, nowMs, Set.of());
    }
  }

  private void computeEnds(KeySettings present, long nowMs, Set<KeyExchange> deleted) {
    long capacity = 0;
    for (Key former : List.copyOf(byEnd)) {
      KeyExchange source = former.source();
      boolean isOrphan = source != null && deleted.contains(source);
      Key key = isOrphan ? withoutExchange(former) : former;
      long untilMs = endUnder(present, key);
      if (Math.min(untilMs, key.untilMs) <= nowMs && key.origin != null) {
        remove(former);
        continue;
      }
      if (untilMs != key.untilMs || isOrphan) {
        remove(former);
        put(new Key(key.high, key.low, untilMs, key.position, key.storedMs, key.origin));
      }
      if (untilMs != WHILE_QUEUED) {
        capacity =
            Math.max(
                capacity, key.origin == null ? KeyHeaders.MAX_KEYS : capacity(present, key.origin));
      }
    }
    while (windowSize > capacity) {
      remove(byEnd.first());
    }
  }

  /** Returns 0 for a key that these settings do not keep. */
  private long endUnder(KeySettings present, Key key) {
    KeyOrigin origin = key.origin;
    if (origin == null) {
      return key.untilMs;
    }
    long untilMs = endOf(present, origin, key.storedMs);
    boolean isWanted = present.getIsOn() || origin.getHasExchange();
    return isWanted && (untilMs != WHILE_QUEUED || isQueued.test(key.position)) ? untilMs : 0;
  }

  private Key withoutExchange(Key key) {
    KeyOrigin own =
        KeyOrigin.newBuilder().setTtlMs(key.origin == null ? 0 : key.origin.getTtlMs()).build();
    return new Key(key.high, key.low, key.untilMs, key.position, key.storedMs, share(own));
  }

  /**
   * The leader cannot name the exchange of a key that is still in the log, but a successor does.
   */
  private static boolean isDeleted(@Nullable KeyExchange source, KeyRule rule) {
    KeyExchange present = rule.getOrigin().getSource();
    return source != null
        && (source.equals(rule.getDeletedExchange())
            || (source.getName().equals(present.getName()) && source.getId() < present.getId()));
  }

  boolean isDuplicate(KeyRule rule) {
    Key known = keys.get(new Key(rule.getHigh(), rule.getLow(), 0, 0, 0, null));
    if (known == null
        || known.untilMs <= rule.getNowMs()
        || rule.getIsDeadLetter()
        || known.position == rule.getDoomedPosition()) {
      return false;
    }
    if (!rule.hasSettings()) {
      return true;
    }
    if (known.origin != null) { // the leader asks before the keys have followed its settings
      Key key = isDeleted(known.source(), rule) ? withoutExchange(known) : known;
      return endUnder(rule.getSettings(), key) > rule.getNowMs();
    }
    // Its rule is unknown, so it counts if the present rule could have made it.
    return rule.getUntilMs() == WHILE_QUEUED
        ? isQueued.test(known.position)
        : known.untilMs <= rule.getUntilMs();
  }

  /** The queue has stored a message that is no duplicate. */
  void add(KeyRule rule, long position) {
    KeyOrigin origin = null;
    if (rule.hasSettings()) {
      follow(rule.getSettings(), rule.getNowMs());
      origin = share(rule.getOrigin());
    }
    long storedMs = origin == null ? 0 : rule.getNowMs();
    Key key = new Key(rule.getHigh(), rule.getLow(), rule.getUntilMs(), position, storedMs, origin);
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

  /** How many such keys a queue can take before each new one replaces another. */
  public static long freePlaces(@Nullable DeduplicationKeys stored, KeyRule rule) {
    long inQueue = KeyHeaders.MAX_KEYS - (stored == null ? 0L : stored.keys.size());
    long inWindow = Math.max(1, rule.getWindowSize()) - (stored == null ? 0 : stored.windowSize);
    return Math.max(0, rule.getUntilMs() == WHILE_QUEUED ? inQueue : Math.min(inQueue, inWindow));
  }

  private KeyOrigin share(KeyOrigin origin) {
    if (sharedOrigins.size() == MAX_SHARED_ORIGINS) {
      sharedOrigins.clear();
    }
    return sharedOrigins.computeIfAbsent(origin, first -> first);
  }

  /** A message has left the queue, or has become a letter. */
  void onLeft(long position) {
    Key key = keys.size() == windowSize ? null : byEnd.ceiling(whileQueued(position));
    if (key != null && key.position == position) {
      remove(key);
    }
  }

  void onPurged() {
    byEnd.tailSet(whileQueued(0)).stream()
        .filter(key -> !isQueued.test(key.position))
        .toList()
        .forEach(this::remove);
  }

  private static Key whileQueued(long position) {
    return new Key(0, 0, WHILE_QUEUED, position, 0, null);
  }

  void forget(ForgetKeys forget) {
    if (forget.hasSettings()) {
      follow(forget.getSettings(), forget.getUpToMs());
      if (forget.getDeletedExchangesCount() > 0) {
        computeEnds(
            forget.getSettings(), forget.getUpToMs(), Set.copyOf(forget.getDeletedExchangesList()));
      }
    }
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
    KeyExchange source = key.source();
    if (source != null && sources.merge(source, sign, Integer::sum) == 0) {
      sources.remove(source);
    }
    windowSize += key.untilMs == WHILE_QUEUED ? 0 : sign;
    total.bytes += (long) sign * KEY_BYTES;
    digest.add(
        sign
            * Digest.value(
                queueId,
                key.position,
                DIGEST_COLUMN,
                key.high + key.low + key.untilMs + key.storedMs));
  }
}
