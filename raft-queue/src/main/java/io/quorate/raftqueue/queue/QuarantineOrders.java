package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Quarantine;
import java.util.HashMap;
import java.util.Map;

/**
 * The operator's orders to one replica to set queues aside. They are not replicated: a shard that
 * is down has no way to agree on them. The log decides later, see {@link Quarantines}.
 */
public final class QuarantineOrders {

  /**
   * An order to set a queue aside.
   *
   * @param term the highest term of the shard's replicas when the order was given
   */
  public record Order(Quarantine quarantine, long term) {}

  /** By queue. */
  private final Map<Long, Order> orders = new HashMap<>();

  public void add(Order order) {
    orders.put(order.quarantine().getQueueId(), order);
  }

  public void beforeApply(long index, ShardState state) {
    if (orders.isEmpty()) {
      return;
    }
    for (Order order : orders.values()) {
      if (order.quarantine().getIndex() == index) {
        state.quarantines().begin(order.quarantine());
      }
    }
  }

  /**
   * An old order must not stop replicas that have gone on without it. So a replica gives its order
   * up before it has caught up with them and could lead.
   *
   * @param term of the entry
   * @throws QuarantineVoidException if a leadership after the order has not recorded it
   */
  public void afterApply(long term, ShardState state) {
    if (!state.quarantines().anyProvisional()) {
      return;
    }
    for (Quarantine quarantine : state.quarantines().provisional()) {
      Order order = orders.get(quarantine.getQueueId());
      if (order == null || term > order.term()) {
        throw new QuarantineVoidException(quarantine);
      }
    }
  }
}
