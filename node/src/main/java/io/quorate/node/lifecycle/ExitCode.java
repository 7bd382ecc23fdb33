package io.quorate.node.lifecycle;

/** Exit codes of the process. Scripts depend on the numbers. */
public enum ExitCode {
  STOPPED(0, "clean stop (SIGTERM, SIGINT, or removal from the cluster)"),
  FAILED(1, "unexpected error; see the log"),
  CONFIGURATION(2, "unknown or invalid setting or flag, or the cluster refuses this node"),
  /** The exit code of the JVM with {@code -XX:+ExitOnOutOfMemoryError}. */
  OUT_OF_MEMORY(3, "out of heap memory; increase QUORATE_HEAP"),
  DATA_DIRECTORY(4, "the data directory cannot be used, or a backup cannot be restored into it"),
  PORT(5, "a port is in use, or its address is not an address of this machine"),
  DISK(6, "the disk failed, is full, or has damaged data"),
  STOP_TIMEOUT(7, "the node did not stop within stop.timeout"),
  RELEASE(8, "the cluster needs another release; the log names it");

  private final int number;
  private final String description;

  ExitCode(int number, String description) {
    this.number = number;
    this.description = description;
  }

  /** The exit status of the process. */
  public int number() {
    return number;
  }

  public String description() {
    return description;
  }
}
