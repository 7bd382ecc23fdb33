package io.quorate.raftqueue.api.memory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One direction of the {@link MemoryBudget}. Accounts reserve bytes in the order in which their
 * turns began. Thread-safe.
 *
 * <p>A reservation of any size is granted while the pool is within its limit. The account that
 * takes it over the limit is <em>overdrawn</em>, and only that account can reserve more. So there
 * is always one that can finish its work, although nobody has to know in advance how much that
 * takes.
 *
 * <p>Invariant: the reservations of all other accounts are within the limit.
 */
public final class MemoryPool {
  private final long wholeBytes;
  private volatile long shareBytes;
  // the limit falls to this as reservations end
  private long targetBytes;
  private volatile long limitBytes;
  private final TreeSet<Account> line = new TreeSet<>(Comparator.comparingLong(one -> one.turn));
  private long usedBytes;
  private long stalledBytes;
  private long turns;
  private @Nullable Account overdrawn;
  private volatile boolean isUsedUp;

  public MemoryPool(long limitBytes) {
    this.wholeBytes = limitBytes;
    this.shareBytes = limitBytes;
    this.targetBytes = limitBytes;
    this.limitBytes = limitBytes;
  }

  /**
   * Sets the limit to a part of the first one and some extra bytes, but not above the first one.
   */
  void divideBy(int parts, long extraBytes) {
    List<Runnable> granted;
    synchronized (this) {
      shareBytes = wholeBytes / parts;
      targetBytes = shareBytes + Math.min(extraBytes, wholeBytes - shareBytes);
      settle();
      granted = serve();
    }
    granted.forEach(Runnable::run);
  }

  /** The limit never falls below the reservations, since no account would be the overdrawn one. */
  private void settle() {
    long limit = Math.max(targetBytes, Math.min(limitBytes, usedBytes));
    if (limit != limitBytes) {
      limitBytes = limit;
    }
    isUsedUp = usedBytes > limit;
    overdrawn = isUsedUp ? overdrawn : null;
  }

  /** The limit without any extra bytes. */
  public long shareBytes() {
    return shareBytes;
  }

  public long limitBytes() {
    return limitBytes;
  }

  public synchronized long usedBytes() {
    return usedBytes;
  }

  public synchronized int waiting() {
    return line.size();
  }

  /** Whether a reservation would have to wait. It takes no lock. */
  public boolean isUsedUp() {
    return isUsedUp;
  }

  public Account newAccount() {
    return new Account();
  }

  /** Counts bytes until a step has ended, and the dependents of the returned future have run. */
  public <T> CompletableFuture<T> countDuring(long bytes, CompletableFuture<T> step) {
    Account account = newAccount();
    account.add(bytes);
    CompletableFuture<T> counted = new CompletableFuture<>();
    step.whenComplete(
        (value, error) -> {
          if (error == null) {
            counted.complete(value);
          } else {
            counted.completeExceptionally(error);
          }
          account.clear();
        });
    return counted;
  }

  /** Grants what fits. The caller holds the lock, and runs the returned tasks without it. */
  private List<Runnable> serve() {
    List<Runnable> granted = line.isEmpty() ? List.of() : new ArrayList<>();
    while (usedBytes <= limitBytes && !line.isEmpty()) {
      Account next = line.first();
      granted.add(Objects.requireNonNull(next.onGranted));
      next.grant(next.wanted);
    }
    return granted;
  }

  /** The bytes of one connection, request or shard. */
  public final class Account {
    private long bytes;
    private long wanted;
    // its place in line; 0 between turns
    private long turn;
    private boolean isStalled;
    // null unless it is in line
    private @Nullable Runnable onGranted;

    private Account() {}

    public long bytes() {
      synchronized (MemoryPool.this) {
        return bytes;
      }
    }

    /**
     * Reserves more bytes, or gets in line for them. This replaces a request that still waits.
     *
     * @param isStuck whether the account frees nothing unless it gets them
     * @param then runs on any thread when they are granted later; it must not block
     * @return whether they are granted now
     */
    public boolean reserve(long more, boolean isStuck, Runnable then) {
      synchronized (MemoryPool.this) {
        if (turn == 0) {
          turn = ++turns;
        }
        if (!isUsedUp || (isStuck && overdrawn == this)) {
          grant(more);
          return true;
        }
        wanted = more;
        onGranted = then;
        line.add(this);
        return false;
      }
    }

    private void grant(long more) {
      leaveLine();
      change(more);
      overdrawn = isUsedUp ? this : null;
    }

    private void leaveLine() {
      if (onGranted != null) {
        onGranted = null;
        line.remove(this);
      }
    }

    private void change(long more) {
      bytes += more;
      usedBytes += more;
      stalledBytes += isStalled ? more : 0;
      settle();
    }

    /** Counts bytes that are in memory already. Their release must not depend on a reservation. */
    public void add(long more) {
      synchronized (MemoryPool.this) {
        change(more);
      }
    }

    /** Gives back so many bytes, or all if it has fewer. Returns how many these were. */
    public long release(long fewer) {
      long released;
      List<Runnable> granted;
      synchronized (MemoryPool.this) {
        released = Math.max(0, Math.min(bytes, fewer));
        change(-released);
        granted = serve();
      }
      granted.forEach(Runnable::run);
      return released;
    }

    /** Withdraws a request that waits. The next one begins at the end of the line. */
    public void endTurn() {
      synchronized (MemoryPool.this) {
        leaveLine();
        turn = 0;
      }
    }

    /** Ends its turn and gives back everything. It can be used again. */
    public void clear() {
      endTurn();
      setStalled(false);
      release(Long.MAX_VALUE);
    }

    /** Notes whether its client fails to do what would free the bytes. */
    public void setStalled(boolean stalled) {
      synchronized (MemoryPool.this) {
        stalledBytes += (stalled ? bytes : 0) - (isStalled ? bytes : 0);
        isStalled = stalled;
      }
    }

    /** Whether it is overdrawn, and others wait. */
    public boolean isAheadOfOthers() {
      synchronized (MemoryPool.this) {
        return overdrawn == this && doOthersWait();
      }
    }

    /**
     * Whether others wait because it is stalled. Stalled clients may keep a quarter of the pool, so
     * that a burst of others does not cost each slow client its connection.
     */
    public boolean isInTheWay() {
      synchronized (MemoryPool.this) {
        return isStalled && doOthersWait() && (overdrawn == this || stalledBytes > limitBytes / 4);
      }
    }

    private boolean doOthersWait() {
      return line.size() > (onGranted == null ? 0 : 1);
    }
  }
}
