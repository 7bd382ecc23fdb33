package io.quorate.raftqueue.shard;

/**
 * Whether the files of a replica may still have messages that are to be erased. Its node adds to
 * the debt, and its {@link SpaceReclaimer} pays it. Thread-safe.
 */
public final class ErasureDebt {
  private long requests;
  private long paid;
  private volatile long lastApplied;

  /** No file of the replica may keep what it has removed by now. */
  public synchronized void add() {
    requests++;
  }

  public synchronized boolean isOwed() {
    return paid < requests;
  }

  /** The number of the last erasure in the replica's own state; 0 without one. */
  public long lastApplied() {
    return lastApplied;
  }

  void setLastApplied(long number) {
    lastApplied = number;
  }

  /** A snapshot has replaced the state, and its sender may not have paid yet. */
  synchronized void renew() {
    if (requests > 0) {
      requests++;
    }
  }

  synchronized long requests() {
    return requests;
  }

  /**
   * @param upTo a result of {@link #requests} from before the work began
   */
  synchronized void pay(long upTo) {
    paid = Math.max(paid, upTo);
  }
}
