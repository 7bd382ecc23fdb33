package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Enqueue;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Counts how messages have entered and left the queues of a shard. A message counts once for each
 * queue. Outboxes do not count: their messages count when they reach the other shard.
 *
 * <p>Invariant: entered = left + the messages in the queues. The counts are a part of the
 * replicated state, so a failover or a restart changes none. They are not in the digest, since a
 * replica that has read a snapshot without them begins to count there.
 */
@SuppressWarnings("EnumOrdinal") // apply counts each message, and an array needs no boxing
public final class Ledger {

  /** The sides of the ledger. */
  public enum Side {
    ENTERED,
    LEFT,
    /** The message was meant for a queue and has not entered it. */
    TURNED_AWAY
  }

  /** What is counted. Snapshots and metrics have these names. */
  public enum Item {
    PUBLISHED(Side.ENTERED),
    DEAD_LETTER(Side.ENTERED),
    TRANSACTION(Side.ENTERED),
    EARLIER_RELEASE(Side.ENTERED),
    FROM_OTHER_SHARD(Side.ENTERED),
    ACKED(Side.LEFT),
    DELIVERED_WITHOUT_ACK(Side.LEFT),
    REJECTED(Side.LEFT),
    EXPIRED(Side.LEFT),
    LENGTH_LIMIT(Side.LEFT),
    REPLACED(Side.LEFT),
    DELIVERY_LIMIT(Side.LEFT),
    CANCELLED(Side.LEFT),
    PURGED(Side.LEFT),
    DELETED(Side.LEFT),
    MOVED(Side.LEFT),
    RETENTION(Side.LEFT),
    QUEUE_DELETED(Side.LEFT),
    TO_OTHER_SHARD(Side.LEFT),
    DEAD_LETTERED(Side.LEFT),
    DEAD_LETTER_CYCLE(Side.LEFT),
    DEAD_LETTER_UNROUTABLE(Side.LEFT),
    DEAD_LETTER_REFUSED(Side.LEFT),
    DUPLICATE(Side.TURNED_AWAY),
    REFUSED(Side.TURNED_AWAY),
    NO_QUEUE(Side.TURNED_AWAY);

    private final Side side;

    Item(Side side) {
      this.side = side;
    }

    public Side side() {
      return side;
    }

    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    static Item of(Enqueue enqueue) {
      if (enqueue.hasForwarder()) {
        return TRANSACTION;
      }
      return DeadLetter.isProducer(enqueue.getProducer().getName()) ? DEAD_LETTER : PUBLISHED;
    }
  }

  private static final Item[] ITEMS = Item.values();

  private final long[] counts = new long[ITEMS.length];

  public long count(Item item) {
    return counts[item.ordinal()];
  }

  /** How many messages the queues have according to these counts. */
  public long balance() {
    long balance = 0;
    for (Item item : ITEMS) {
      balance +=
          switch (item.side()) {
            case ENTERED -> count(item);
            case LEFT -> -count(item);
            case TURNED_AWAY -> 0;
          };
    }
    return balance;
  }

  /** The counts at this moment, for other threads. */
  public Ledger copy() {
    Ledger copy = new Ledger();
    System.arraycopy(counts, 0, copy.counts, 0, counts.length);
    return copy;
  }

  /** The counts that are not 0, for a snapshot. */
  public Map<String, Long> toRecord() {
    Map<String, Long> record = new LinkedHashMap<>();
    for (Item item : ITEMS) {
      if (count(item) != 0) {
        record.put(item.label(), count(item));
      }
    }
    return record;
  }

  void add(long queueId, Item item, long messages) {
    if (!Outbox.isOutbox(queueId)) {
      counts[item.ordinal()] += messages;
    }
  }

  /**
   * @param record empty in the oldest snapshots
   * @param messages in the queues of the snapshot
   */
  void restore(Map<String, Long> record, long messages) {
    for (Item item : ITEMS) {
      counts[item.ordinal()] = record.getOrDefault(item.label(), 0L);
    }
    if (record.isEmpty()) {
      counts[Item.EARLIER_RELEASE.ordinal()] = messages;
    }
  }
}
