package io.quorate.raftqueue.api.failure;

/** This process must not act as the node whose number it has, and stops. The message says why. */
public final class IdentityException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean isCuredByRestart;

  public IdentityException(String message, boolean isCuredByRestart) {
    super(message);
    this.isCuredByRestart = isCuredByRestart;
  }

  /** Whether the next start can succeed without an operator. */
  public boolean isCuredByRestart() {
    return isCuredByRestart;
  }
}
