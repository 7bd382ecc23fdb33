package io.quorate.admin.cli.client;

/** The exit codes of {@code quorate}; documented in its help and in docs/admin.md. */
public final class ExitCodes {

  /** Success. */
  public static final int OK = 0;

  /** A node refused the command or failed to run it. */
  public static final int FAILED = 1;

  /** The command line is invalid; nothing was sent. */
  public static final int USAGE = 2;

  /** No node replied in time. */
  public static final int UNREACHABLE = 3;

  private ExitCodes() {}
}
