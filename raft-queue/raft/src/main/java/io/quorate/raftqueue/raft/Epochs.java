package io.quorate.raftqueue.raft;

/**
 * Leader epochs. An epoch is the time in which one replica leads its group without interruption.
 *
 * <p>Epochs of a group rise with every leadership, on all replicas, also within one Raft term. An
 * epoch contains its term.
 */
public final class Epochs {

  /** Maximum number of epochs of one replica within one term. */
  private static final int PER_TERM = 1 << 16;

  private Epochs() {}

  /**
   * Returns the epoch of a leadership that begins now.
   *
   * @param term Raft term of the leadership
   * @param last last epoch of this replica, 0 for none
   */
  public static long next(long term, long last) {
    return Math.max(term * PER_TERM, last + 1);
  }

  /** Returns the Raft term of an epoch. */
  public static long term(long epoch) {
    return epoch / PER_TERM;
  }
}
