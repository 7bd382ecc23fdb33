package io.quorate.admin;

/** The calls whose work grows with a whole cluster, such as an import. */
public final class LongCalls {

  /** A node ends such a call after this time, whatever {@code admin.request-timeout} says. */
  public static final long LIMIT_MS = 60 * 60_000;

  private LongCalls() {}
}
