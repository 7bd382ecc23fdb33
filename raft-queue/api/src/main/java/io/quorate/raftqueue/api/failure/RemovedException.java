package io.quorate.raftqueue.api.failure;

/** This node was removed from the cluster: it stops, and must not start again. */
public final class RemovedException extends Exception {

  private static final long serialVersionUID = 1L;

  public RemovedException(int node) {
    super("node " + node + " was removed from the cluster: a new node needs a new number");
  }
}
