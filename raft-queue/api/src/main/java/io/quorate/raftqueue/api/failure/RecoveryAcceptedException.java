package io.quorate.raftqueue.api.failure;

/** An operator has accepted a recovery, for which this node must start again. */
public final class RecoveryAcceptedException extends Exception {
  private static final long serialVersionUID = 1L;

  /**
   * @param lost the numbers of the nodes that are gone for good
   */
  public RecoveryAcceptedException(String lost) {
    super("an operator has accepted the loss of the nodes " + lost);
  }
}
