package io.quorate.bridge.federation;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The queues whose policy names upstreams. Bridges are planned again after each declaration, so it
 * matches only new queues with the policies, until a policy changes. For the bridges' thread.
 */
final class FederatedQueues {

  private final Set<Long> ids = new TreeSet<>();
  private @Nullable Object settingsVersion;
  private long matchedUpTo;

  List<QueueDefinition> of(Catalog catalog) {
    Object version = catalog.settingsVersion();
    if (version != settingsVersion) {
      settingsVersion = version;
      matchedUpTo = 0;
      ids.clear();
    }
    if (catalog.policies().stream().anyMatch(Upstreams::areNamedBy)) {
      for (QueueDefinition queue : catalog.queuesAfter(matchedUpTo)) {
        matchedUpTo = Math.max(matchedUpTo, queue.ref().id());
        if (Upstreams.areNamedBy(catalog.policy(queue, false))) {
          ids.add(queue.ref().id());
        }
      }
    }
    List<QueueDefinition> queues = new ArrayList<>();
    for (long id : List.copyOf(ids)) {
      QueueDefinition queue = catalog.queue(id);
      if (queue == null) {
        ids.remove(id);
      } else {
        queues.add(queue);
      }
    }
    return queues;
  }
}
