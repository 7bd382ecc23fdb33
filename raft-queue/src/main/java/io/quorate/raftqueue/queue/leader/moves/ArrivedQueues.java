package io.quorate.raftqueue.queue.leader.moves;

import io.quorate.link.v1.QueueHandover;
import io.quorate.log.v1.ActiveConsumer;
import io.quorate.log.v1.MoveRecord;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.fifo.FifoLeader;
import io.quorate.raftqueue.queue.leader.handover.ConsumerHandover;
import io.quorate.raftqueue.queue.leader.handover.FrontendSessions;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The queues that have just moved into this shard. Each waits for the consumers and unacknowledged
 * messages of all nodes, as a whole shard does in {@link ConsumerHandover}. The time counts from
 * the change of the catalog: no node hands anything over before it.
 */
final class ArrivedQueues {

  private static final class Arrival {
    final MoveRecord record;
    final Set<Integer> reported = new HashSet<>();
    boolean isTimed;

    Arrival(MoveRecord record) {
      this.record = record;
    }
  }

  private final LeaderContext context;
  private final QueueLeaders queues;
  private final FrontendSessions frontends;
  private final Map<Long, Arrival> arrivals = new HashMap<>();

  ArrivedQueues(LeaderContext context, QueueLeaders queues, FrontendSessions frontends) {
    this.context = context;
    this.queues = queues;
    this.frontends = frontends;
  }

  void begin(MoveRecord record) {
    arrivals.put(record.getQueueId(), new Arrival(record));
    queues.moving.halted.add(record.getQueueId());
    queues.moving.handingOver.remove(record.getQueueId());
    queues.moving.awaitingConsumers.add(record.getQueueId());
  }

  /** The catalog has the queue in this shard. */
  void onPlaced(long id) {
    Arrival arrival = arrivals.get(id);
    if (arrival == null || arrival.isTimed) {
      return;
    }
    arrival.isTimed = true;
    queues.moving.handingOver.add(id);
    int timeoutMs = context.options().handoverTimeoutMs();
    context.schedule(
        () -> {
          if (arrivals.get(id) == arrival) {
            beginDelivery(id);
            endIfComplete(id, arrival); // the missing nodes may be gone
          }
        },
        timeoutMs);
    context.schedule(
        () -> {
          if (arrivals.get(id) == arrival) {
            end(id);
          }
        },
        (ConsumerHandover.SLOW_NODE_FACTOR + 1) * timeoutMs);
  }

  void onHandover(FrontendSession frontend, QueueHandover handover) {
    long id = handover.getQueueId();
    frontends.handOver(frontend, handover.getConsumersList());
    Arrival arrival = arrivals.get(id);
    if (arrival == null || handover.getMove() != arrival.record.getArrivedBy()) {
      return;
    }
    ActiveConsumer active = arrival.record.getActive();
    Consumer consumer =
        active.getNode() == frontend.node() ? frontend.consumers().get(active.getConsumer()) : null;
    if (consumer != null && queues.moving.isHalted(id)) {
      queues.get(id).consumers().putFirst(consumer);
    }
    if (queues.moving.isHalted(id) && queues.awake(id) instanceof FifoLeader queue) {
      queue.rules.onArrived();
    }
    arrival.reported.add(frontend.node());
    onPlaced(id);
    endIfComplete(id, arrival);
  }

  private void endIfComplete(long id, Arrival arrival) {
    if (frontends.all().stream().allMatch(one -> arrival.reported.contains(one.node()))) {
      end(id);
    }
  }

  void end(long id) {
    if (arrivals.remove(id) != null) {
      queues.moving.awaitingConsumers.remove(id);
      beginDelivery(id);
    }
  }

  private void beginDelivery(long id) {
    queues.moving.halted.remove(id);
    queues.moving.handingOver.remove(id);
    QueueLeader queue = queues.find(id);
    if (queue != null) {
      queue.touch();
    }
  }
}
