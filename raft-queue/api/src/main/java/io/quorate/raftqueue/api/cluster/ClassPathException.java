package io.quorate.raftqueue.api.cluster;

/** The JVM has loaded the jars of the node in an order with which the node must not run. */
public final class ClassPathException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  public ClassPathException(String message) {
    super(message);
  }
}
