package io.quorate.raftqueue.limits;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * How much the publishers of this node may have in flight to one shard, and whose turn it is when
 * they want more. The budget is the lesser of two bounds: what the shard confirms in a short time
 * ({@link ConfirmRate}), and half of the node's bytes that other shards leave free. So further work
 * waits in the sockets of its publishers, not in front of other clients, and a shard that confirms
 * nothing leaves room for the others.
 *
 * <p>Of the waiting publishers, the one that has published the least cost goes first. A turn
 * reserves its room: without that, one confirm would wake all publishers. Thread-safe.
 */
public final class ShardBudget {

  /** A publisher with no more than this in flight does not wait for a turn. */
  static final long LIGHT_COST = 16 << 10;

  /** More than a usual failover takes. */
  private static final int LOOKS_OF_A_STALL = 3;

  private final LongSupplier nodeBytes;
  private final AtomicLong nodeInFlight;
  private final LongSupplier nanoClock;
  private final ConfirmRate rate;
  private final HeldBack heldBack = new HeldBack();
  private final TreeSet<Turn> waiting =
      new TreeSet<>(
          Comparator.<Turn>comparingLong(turn -> turn.rank).thenComparingLong(turn -> turn.number));

  /**
   * The waiting turns of light publishers, with the marks of their last messages. They also begin
   * when that message is confirmed: a crowd can keep the shard full with first messages, which need
   * no turn.
   */
  private final Map<Turn, Long> light = new LinkedHashMap<>();

  /** For turns that have begun. */
  private long reserved;

  /** The rank that is being served. A publisher that was idle starts here: it saves up nothing. */
  private long servedRank;

  private long turns;
  private long looksWithoutConfirm;

  /**
   * @param nodeBytes for all shards together
   * @param nodeInFlight of all shards together
   */
  ShardBudget(LongSupplier nodeBytes, AtomicLong nodeInFlight, LongSupplier nanoClock) {
    this.nodeBytes = nodeBytes;
    this.nodeInFlight = nodeInFlight;
    this.nanoClock = nanoClock;
    this.rate = new ConfirmRate(nanoClock);
  }

  /** Counts the cost of a publish; negative when it is confirmed. */
  public void addInFlight(long cost) {
    if (cost == 0) {
      return;
    }
    List<Turn> begun;
    synchronized (this) {
      nodeInFlight.addAndGet(cost);
      if (cost > 0) {
        rate.onSent(cost);
        return;
      }
      rate.onConfirmed(-cost);
      looksWithoutConfirm = 0;
      begun = beginTurns();
    }
    announce(begun);
  }

  /** Returns what is in flight if the shard has confirmed nothing during the last calls; else 0. */
  synchronized long lookForStall() {
    looksWithoutConfirm = rate.inFlight() == 0 ? 0 : looksWithoutConfirm + 1;
    return looksWithoutConfirm >= LOOKS_OF_A_STALL ? rate.inFlight() : 0;
  }

  /** See {@link ConfirmRate#shorten}. */
  public synchronized void onStreamPublisher() {
    rate.shorten();
  }

  /** Whether the shard has used up its part of the node's bytes. */
  public synchronized boolean isFull() {
    return rate.inFlight() >= byteLimit();
  }

  /** What is in flight, as a multiple of the budget. */
  public synchronized double load() {
    return (double) rate.inFlight() / limit();
  }

  /** The destination that costs most; null unless publishers were held back for some seconds. */
  public synchronized @Nullable String lastingCause() {
    return heldBack.costliest(nanoClock.getAsLong(), !waiting.isEmpty());
  }

  private long byteLimit() {
    long all = nodeBytes.getAsLong();
    long free = all - (nodeInFlight.get() - rate.inFlight());
    // Each publisher exceeds a budget by one message, so stalled shards can leave nothing free.
    return Math.max(free / 2, Math.min(ConfirmRate.LEAST_COST, all / 16));
  }

  private long limit() {
    return Math.min(rate.costInShortTime(), byteLimit());
  }

  private List<Turn> beginTurns() {
    List<Turn> begun = List.of();
    while (!waiting.isEmpty()) {
      Turn next = waiting.first();
      long used = rate.inFlight() + reserved;
      long limit = limit();
      if (used > 0 && used + next.messageCost > limit) {
        break;
      }
      next.room = Math.max(next.messageCost, limit / Math.max(4, waiting.size()));
      reserved += next.room;
      waiting.pollFirst();
      light.remove(next);
      servedRank = Math.max(servedRank, next.rank);
      heldBack.onResume(nanoClock.getAsLong());
      if (begun.isEmpty()) {
        begun = new ArrayList<>();
      }
      begun.add(next);
    }
    return light.isEmpty() ? begun : beginLightTurns(new ArrayList<>(begun));
  }

  private List<Turn> beginLightTurns(List<Turn> begun) {
    while (!light.isEmpty() && rate.isConfirmed(light.values().iterator().next())) {
      Turn next = light.keySet().iterator().next();
      light.remove(next);
      waiting.remove(next);
      heldBack.onResume(nanoClock.getAsLong());
      begun.add(next);
    }
    return begun;
  }

  /** Without the lock. */
  private static void announce(List<Turn> begun) {
    for (int i = 0; i < begun.size(); i++) {
      begun.get(i).begin.complete(null);
    }
  }

  public Account newAccount() {
    return new Account();
  }

  /** What one publisher has sent to the shard. */
  public final class Account {

    /** Grows with the cost that it publishes. */
    private long rank;

    /** Since it last had nothing in flight, or waited. */
    private long recentCost;

    private long lastCost;
    private long lastMark;

    private Account() {}

    public ShardBudget shard() {
      return ShardBudget.this;
    }

    /** Counts a message that is in flight. Returns whether the next one needs a turn. */
    public boolean charge(long cost) {
      synchronized (ShardBudget.this) {
        rank = Math.max(rank, servedRank);
        if (waiting.isEmpty()) {
          servedRank = rank; // what it took while nobody waited is no debt
        }
        rank += cost;
        recentCost = (rate.isConfirmed(lastMark) ? 0 : recentCost) + cost;
        lastCost = cost;
        lastMark = rate.mark();
        if (recentCost <= LIGHT_COST) {
          return isFull();
        }
        return !waiting.isEmpty() || rate.inFlight() + reserved >= limit();
      }
    }

    /**
     * Gets in line. The turn may begin at once.
     *
     * @param destination of the last message, for operators
     */
    public Turn awaitTurn(String destination) {
      Turn turn;
      List<Turn> begun;
      synchronized (ShardBudget.this) {
        heldBack.onPause(nanoClock.getAsLong(), !waiting.isEmpty(), destination, recentCost);
        turn = new Turn(rank, ++turns, lastCost);
        if (recentCost <= LIGHT_COST) {
          light.put(turn, lastMark);
        }
        recentCost = 0;
        waiting.add(turn);
        begun = beginTurns();
      }
      announce(begun);
      return turn;
    }
  }

  /** A publisher's place in line, and then the room that the shard keeps for it. */
  public final class Turn {

    private final long rank;
    private final long number;

    /** Of the publisher's last message: the best guess for its next one. */
    private final long messageCost;

    private final CompletableFuture<Void> begin = new CompletableFuture<>();
    private long room;

    private Turn(long rank, long number, long messageCost) {
      this.rank = rank;
      this.number = number;
      this.messageCost = messageCost;
    }

    /** Its dependents must not block. */
    public CompletableFuture<Void> begin() {
      return begin;
    }

    /** Takes room for a message. Returns false when the turn is used up; {@link #end} follows. */
    public boolean use(long cost) {
      synchronized (ShardBudget.this) {
        if (room == 0) {
          return waiting.contains(this); // a message that was read before the pause
        }
        long used = Math.min(room, cost);
        room -= used;
        reserved -= used;
        return room > 0;
      }
    }

    /** Gives up the place in line, or the rest of the room. */
    public void end() {
      List<Turn> begun;
      synchronized (ShardBudget.this) {
        waiting.remove(this);
        light.remove(this);
        reserved -= room;
        room = 0;
        begun = beginTurns();
      }
      announce(begun);
    }
  }
}
