package io.quorate.raftqueue.link;

import io.quorate.link.v1.Hello;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ProcessRefusal;
import org.jspecify.annotations.Nullable;

/** Decides which process of another node may have links. Thread-safe, and never blocks. */
public interface LinkGuard {
  /** Admits every process. */
  LinkGuard NONE = new LinkGuard() {};

  /** Adds to a hello what the guard of the receiver needs. */
  default void introduce(Hello.Builder hello, int receiver) {}

  /**
   * Returns why a process of this cluster is refused, or null. Inbound links are checked again
   * while they are open.
   *
   * @param isAtAddress whether this node has reached the process at the address of its node
   */
  default @Nullable ProcessRefusal check(Hello other, boolean isAtAddress) {
    return null;
  }

  /** A node of another cluster with the same name has called this one, and was refused. */
  default void onOtherCluster(Hello other) {}

  /** The process at the address of a node has answered a ping. */
  default void ponged(int node, Ping pong) {}
}
