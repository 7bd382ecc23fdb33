package io.quorate.raftqueue.queue.leader.turns;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.ShardCost;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CostMeterTest {
  private static final int OWN_NODE = 1;
  private static final int CLIENT_NODE = 2;

  private final Map<Long, QueueDefinition> queues = new HashMap<>();
  private final ShardState state = new ShardState();
  private final CostMeter meter = new CostMeter(fake(LeaderContext.class));

  private <T> T fake(Class<T> type) {
    InvocationHandler answers =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "shard" -> 0;
              case "nanoTime" -> 0L;
              case "state" -> state;
              case "definitions" -> fake(QueueDefinitions.class);
              case "find" -> queues.get((Long) arguments[0]);
              case "queuesOf" -> List.of();
              default -> throw new UnsupportedOperationException(method.getName());
            };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, answers));
  }

  private long use(long cost, boolean isAutoDelete, Map<String, Object> arguments) {
    long id = queues.size() + 1L;
    queues.put(
        id,
        new QueueDefinition(
            new QueueRef(id, 0), "/", "q" + id, true, false, isAutoDelete, null, arguments));
    meter.add(id, null, cost, CLIENT_NODE);
    return id;
  }

  @Test
  void busierQueuesThatNeverFollowTheirClientsDoNotHideOneThatDoes() {
    meter.report(OWN_NODE);
    for (int i = 0; i < 300; i++) {
      use(2, true, Map.of());
      use(2, false, Map.of("x-queue-type", "stream"));
      use(2, false, Map.of("x-queue-leader-locator", "balanced"));
    }
    long free = use(1, false, Map.of());

    assertThat(meter.report(OWN_NODE).getQueuesList())
        .filteredOn(queue -> queue.getId() == free)
        .extracting(ShardCost.Queue::getClientNode)
        .containsExactly(CLIENT_NODE);
  }
}
