package io.quorate.raftqueue.raft;

/**
 * The group did not accept a request: this replica is not the leader, or the group is closing. Has
 * no stack trace.
 */
public final class NotProposedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public NotProposedException(String reason) {
    super(reason, null, false, false);
  }
}
