package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The destinations of one routing key, or of one pattern, of an exchange. */
final class DestinationSet {

  private final DestinationCounts bindings = new DestinationCounts();

  /** Computed by the first match after a change, so that consecutive binds cost no copies. */
  private volatile @Nullable Routes routes;

  void add(Destination destination) {
    if (bindings.add(destination)) {
      routes = null;
    }
  }

  void remove(Destination destination) {
    if (bindings.remove(destination)) {
      routes = null;
    }
  }

  boolean isEmpty() {
    return bindings.isEmpty();
  }

  /** The result of {@link #routes} if it is cached. Safe concurrently with a writer. */
  @Nullable Routes cachedRoutes() {
    return routes;
  }

  Routes routes() {
    Routes known = routes;
    if (known == null) {
      known = collect();
      routes = known;
    }
    return known;
  }

  private Routes collect() {
    Set<Destination> all = bindings.all();
    List<QueueRef> queues = new ArrayList<>(all.size());
    List<Forward> exchanges = new ArrayList<>(0);
    for (Destination destination : all) {
      if (destination instanceof QueueDestination queue) {
        if (all.size() == 1) {
          return queue.routes();
        }
        queues.addAll(queue.routes().queues());
      } else {
        exchanges.addAll(destination.routes().exchanges());
      }
    }
    return new Routes(
        Collections.unmodifiableList(queues), Collections.unmodifiableList(exchanges));
  }
}
