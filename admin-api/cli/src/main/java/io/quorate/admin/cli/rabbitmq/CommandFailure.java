package io.quorate.admin.cli.rabbitmq;

/** Ends a command with one of RabbitMQ's exit codes. */
final class CommandFailure extends RuntimeException {
  static final int USAGE = 64;
  static final int DATA = 65;
  static final int NO_USER = 67;
  static final int UNAVAILABLE = 69;
  static final int REFUSED = 70;
  static final int OUTPUT = 74;
  static final int TIMEOUT = 75;

  private static final long serialVersionUID = 1L;

  final int exitCode;

  CommandFailure(int exitCode, String text) {
    super(text, null, false, false);
    this.exitCode = exitCode;
  }

  static CommandFailure usage(String text) {
    return new CommandFailure(USAGE, text);
  }
}
