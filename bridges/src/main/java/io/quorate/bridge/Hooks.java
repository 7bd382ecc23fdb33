package io.quorate.bridge;

import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * What one kind of bridge adds to the mechanism. One object serves one bridge on one node, through
 * all its connections.
 *
 * <p>The methods with a {@link Connection} get that of the remote end, of the source if both are
 * remote. They run on that connection's own thread, may block, and open their own channels; other
 * bridges share the connection. An exception makes the bridge connect again. All other methods run
 * on {@link Context#loop} and must not block.
 */
public interface Hooks {

  Hooks NONE = new Hooks() {};

  /** A part of a {@link BridgeSpec}, so it is a record or a constant. */
  interface Factory {
    Factory NONE = (context, spec) -> Hooks.NONE;

    Hooks create(Context context, BridgeSpec spec);
  }

  /** When a remote source fetches with {@code basic.get} instead of a consumer. */
  enum Polling {
    NEVER,
    /**
     * While the queue is auto-delete and has no consumer: the end of a first one would delete it.
     */
    IF_AUTO_DELETE,
    NOW
  }

  /**
   * Asked five times a second, and after each event. While it is false the bridge has no consumer;
   * it forwards what it has, and stays connected.
   */
  default boolean isWanted() {
    return true;
  }

  /** Asked while a remote source has no consumer. */
  default Polling polling() {
    return Polling.NEVER;
  }

  /**
   * Whether the last consumer of a remote auto-delete queue stays until the queue is empty,
   * although it is not wanted.
   */
  default boolean takesBacklog() {
    return true;
  }

  /**
   * Called once for each delivery, to change its message. An exception makes it invalid.
   *
   * @return false if it has made too many hops, and is acked without being forwarded
   */
  default boolean rewrite(Parcel parcel) {
    return true;
  }

  /** Whether the source has the messages for their own sake, and not as copies for a binding. */
  default boolean keepsUnroutable() {
    return false;
  }

  /** Whether the messages of the source wait for this bridge, so that it must not expire. */
  default boolean keepsSource() {
    return false;
  }

  /** Whether it starts on a node only when the other nodes have stopped it, to keep the order. */
  default boolean awaitsPredecessor() {
    return true;
  }

  /** Whether a local source delivers its messages without the transformation of its queue. */
  default boolean wantsStored() {
    return false;
  }

  /** Why messages do not reach the source, although both ends are open; else empty. */
  default String problem() {
    return "";
  }

  /** Both ends are open. The URIs are those in use, without credentials. */
  default void onOpen(String sourceUri, String destinationUri) {}

  /** An open source is closed, although nobody has stopped the bridge. */
  default void onSourceInterrupted() {}

  /** The bridge stops, because its source fails at a message instead of delivering it. */
  default void onUndeliverable() {}

  /** Adds to the details of the status. */
  default Map<String, String> details() {
    return Map.of();
  }

  /** Before the end declares its queue, each time that it opens. */
  default void prepare(Connection connection) throws IOException {}

  /** Every few seconds at a remote source: makes sure of what {@link #prepare} has declared. */
  default void repair(Connection connection) throws IOException {}

  /** Whether {@link #onCatalogChanged} and {@link #repair} are to be called. */
  default boolean followsCatalog() {
    return false;
  }

  /** After changes of the catalog since {@link #prepare} began; one call at a time. */
  default void onCatalogChanged(Connection connection) throws IOException {}

  /** Whether {@link #onRemoved} is to be called. */
  default boolean cleansUp() {
    return false;
  }

  /**
   * After {@link #close}, if the plan no longer has the key of the bridge, or has it with another
   * source queue; not when it moves to another node. Tried for a day, and perhaps by two nodes.
   */
  default void onRemoved(Connection connection) throws IOException {}

  /** Whether the bridge is to finish, as soon as it has forwarded all that it has got. */
  default boolean isFinished() {
    return false;
  }

  /**
   * The bridge has reached its limit or {@link #isFinished}, and has closed its ends. Called again
   * if the future fails.
   *
   * @return whether the bridge is done; otherwise it starts again
   */
  default CompletableFuture<Boolean> onFinished() {
    return CompletableFuture.completedFuture(true);
  }

  /** The bridge has stopped on this node. */
  default void close() {}
}
