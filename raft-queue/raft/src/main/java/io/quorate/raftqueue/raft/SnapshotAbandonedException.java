package io.quorate.raftqueue.raft;

/** A snapshot from the leader replaced the state before the state captured its own snapshot. */
public final class SnapshotAbandonedException extends Exception {
  private static final long serialVersionUID = 1L;

  public SnapshotAbandonedException() {
    super("snapshot abandoned: a snapshot from the leader replaced the state");
  }
}
