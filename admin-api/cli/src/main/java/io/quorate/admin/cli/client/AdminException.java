package io.quorate.admin.cli.client;

/** A command failed. The message is one line for the user. */
public final class AdminException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private final int exitCode;
  private final String text;

  private AdminException(int exitCode, String message) {
    super(message, null, false, false);
    this.exitCode = exitCode;
    this.text = message;
  }

  public static AdminException failed(String message) {
    return new AdminException(ExitCodes.FAILED, message);
  }

  /** For a command that has printed or written what it could get. */
  public static AdminException incomplete(String message) {
    return new AdminException(ExitCodes.INCOMPLETE, message);
  }

  public static AdminException unreachable(String message) {
    return new AdminException(ExitCodes.UNREACHABLE, message);
  }

  public AdminException withHint(String hint) {
    return new AdminException(exitCode, text + "; " + hint);
  }

  /** One line for the user. */
  public String text() {
    return text;
  }

  public int exitCode() {
    return exitCode;
  }
}
