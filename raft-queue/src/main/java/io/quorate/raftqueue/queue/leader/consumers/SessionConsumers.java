package io.quorate.raftqueue.queue.leader.consumers;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The consumers of one frontend by id, and by queue: deleting a queue looks at its own only. */
public final class SessionConsumers {

  private final Map<Long, Consumer> byId = new HashMap<>();

  /** A queue stays until it rests or is deleted: a cancelled consumer may still have messages. */
  private final Map<Long, Set<Consumer>> byQueue = new HashMap<>();

  private LongConsumer onNewQueue = queueId -> {};

  /** Tells of each queue that joins the {@link #queueIds}. */
  public void watch(LongConsumer listener) {
    onNewQueue = listener;
  }

  /** The queues that may have a consumer, a get or an unacknowledged message of this frontend. */
  public Set<Long> queueIds() {
    return Collections.unmodifiableSet(byQueue.keySet());
  }

  /** The frontend uses a queue, perhaps without a consumer so far. */
  public void use(long queueId) {
    if (!byQueue.containsKey(queueId)) {
      byQueue.put(queueId, new LinkedHashSet<>(2));
      onNewQueue.accept(queueId);
    }
  }

  public @Nullable Consumer get(long id) {
    return byId.get(id);
  }

  public Collection<Consumer> values() {
    return Collections.unmodifiableCollection(byId.values());
  }

  /** Replaces one with the same id. */
  public void add(Consumer consumer) {
    remove(consumer.id());
    byId.put(consumer.id(), consumer);
    use(consumer.queueId());
    Objects.requireNonNull(byQueue.get(consumer.queueId())).add(consumer);
  }

  public @Nullable Consumer remove(long id) {
    Consumer consumer = byId.remove(id);
    if (consumer != null) {
      Objects.requireNonNull(byQueue.get(consumer.queueId())).remove(consumer);
    }
    return consumer;
  }

  public Set<Consumer> removeAllOf(long queueId) {
    Set<Consumer> removed = Objects.requireNonNullElse(byQueue.remove(queueId), Set.of());
    removed.forEach(consumer -> byId.remove(consumer.id()));
    return removed;
  }
}
