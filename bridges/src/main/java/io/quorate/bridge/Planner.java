package io.quorate.bridge;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One kind of bridge: its parameters, and the bridges that follow from the catalog. */
public interface Planner {

  /** The components of its parameters. */
  default Set<String> components() {
    return Set.of();
  }

  /**
   * Checks a parameter of one of its components before it is stored. Called on any thread.
   *
   * @param user who sets it; null for an import
   * @throws RefusedException with a text that has no secret
   */
  default void check(Broker broker, ParameterDefinition parameter, @Nullable UserDefinition user) {}

  /**
   * The bridges of the whole cluster, the same on each node. Called on {@link Context#loop} after
   * changes of the catalog, mostly no more than five times a second.
   */
  List<BridgeSpec> plan(Broker broker);

  /**
   * For work of its own: called on {@link Context#loop} five times a second, from the first
   * parameter of the cluster on. Must not block.
   */
  default void tick(Context context) {}

  /** The node stops. Called only if {@link #tick} was. */
  default void close() {}
}
