package io.quorate.admin.cli;

/** The exit codes of {@code quorate}; documented in its help and in docs/admin.md. */
final class ExitCodes {

  /** Success. */
  static final int OK = 0;

  /** A node refused the command or failed to run it. */
  static final int FAILED = 1;

  /** The command line is invalid; nothing was sent. */
  static final int USAGE = 2;

  /** No node replied in time. */
  static final int UNREACHABLE = 3;

  private ExitCodes() {}
}
