package io.quorate.raftqueue.queue.leader;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The consumers of one frontend by id, and by queue: deleting a queue looks at its own only. */
final class SessionConsumers {

  private final Map<Long, Consumer> byId = new HashMap<>();
  private final Map<Long, List<Consumer>> byQueue = new HashMap<>();

  @Nullable Consumer get(long id) {
    return byId.get(id);
  }

  Collection<Consumer> values() {
    return Collections.unmodifiableCollection(byId.values());
  }

  /** Replaces one with the same id. */
  void add(Consumer consumer) {
    remove(consumer.id());
    byId.put(consumer.id(), consumer);
    byQueue.computeIfAbsent(consumer.queueId(), queue -> new ArrayList<>(1)).add(consumer);
  }

  @Nullable Consumer remove(long id) {
    Consumer consumer = byId.remove(id);
    if (consumer != null) {
      List<Consumer> ofQueue = Objects.requireNonNull(byQueue.get(consumer.queueId()));
      ofQueue.remove(consumer);
      if (ofQueue.isEmpty()) {
        byQueue.remove(consumer.queueId());
      }
    }
    return consumer;
  }

  List<Consumer> removeAllOf(long queueId) {
    List<Consumer> removed = Objects.requireNonNullElse(byQueue.remove(queueId), List.of());
    removed.forEach(consumer -> byId.remove(consumer.id()));
    return removed;
  }
}
