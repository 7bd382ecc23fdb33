package io.quorate.frontend.transform;

/**
 * Counts the work that a transformation does for one message, in units of about one character. Not
 * thread-safe.
 */
final class Work {
  /** Generous, because a failure delivers the original. */
  private static final long UNITS_OF_A_MESSAGE = 20_000_000;

  private static final long UNITS_OF_A_BYTE = 100;

  private final long maxUnits;
  private long units;

  Work(long messageBytes) {
    this.maxUnits = UNITS_OF_A_MESSAGE + UNITS_OF_A_BYTE * messageBytes;
  }

  long left() {
    return maxUnits - units;
  }

  /** To be called before the work is done. */
  void add(long more) throws Transformation.FailedException {
    units += more;
    if (units > maxUnits) {
      throw new Transformation.FailedException(
          "too much work for this message: expected at most " + maxUnits + " units");
    }
  }
}
