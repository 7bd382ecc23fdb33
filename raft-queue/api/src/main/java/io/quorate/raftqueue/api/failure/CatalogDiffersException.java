package io.quorate.raftqueue.api.failure;

/** This node's catalog differs from the majority: it stops, and its next start gets a new copy. */
public final class CatalogDiffersException extends Exception {
  private static final long serialVersionUID = 1L;

  public CatalogDiffersException() {
    super(
        "the catalog of this node differs from the majority; this node stops. Start it again, and it gets a new copy");
  }
}
