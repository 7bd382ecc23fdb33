package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.raftqueue.api.stats.Lateness;
import io.quorate.raftqueue.api.stats.QueueLook;
import io.quorate.raftqueue.queue.leader.turns.MovingQueues;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the queues of a leader that serve nobody although their shard works: a delivery is due and
 * none is made, or a move has halted the queue. The wait for a handover of consumers does not
 * count, since its timeout ends it. The same looks measure how far a queue is behind with its work.
 */
public final class StuckQueues {
  private record Wait(long progress, int looks) {}

  private final MovingQueues moving;

  /**
   * Those that had a turn since the last look, have ready messages and clients, or have a meter.
   */
  private final Set<FifoLeader> watched = new LinkedHashSet<>();

  private final Map<FifoLeader, LatenessMeter> meters = new HashMap<>();

  private Map<Long, Wait> waits = Map.of();

  public StuckQueues(MovingQueues moving) {
    this.moving = moving;
  }

  void watch(FifoLeader queue) {
    if (!queue.isWatched) {
      queue.isWatched = true;
      watched.add(queue);
    }
  }

  void forget(FifoLeader queue) {
    queue.isWatched = true; // a late touch must not bring it back
    watched.remove(queue);
    meters.remove(queue);
  }

  public boolean needsLook() {
    return !watched.isEmpty() || !waits.isEmpty() || !moving.halted.isEmpty();
  }

  /** As of the last look. */
  Lateness latenessOf(FifoLeader queue) {
    LatenessMeter meter = meters.get(queue);
    return meter == null ? Lateness.NONE : meter.lateness();
  }

  public QueueLook look(boolean isDelivering) {
    for (FifoLeader queue : watched) {
      if (LatenessMeter.hasWork(queue)) {
        meters.computeIfAbsent(queue, LatenessMeter::new);
      }
    }
    meters.values().removeIf(meter -> !meter.look());
    Map<Long, Lateness> lateness = new HashMap<>();
    meters.forEach((queue, meter) -> lateness.put(queue.id(), meter.lateness()));
    return new QueueLook(findStuck(isDelivering), lateness);
  }

  private Map<Long, Integer> findStuck(boolean isDelivering) {
    Map<Long, Wait> next = new HashMap<>();
    for (Iterator<FifoLeader> all = watched.iterator(); all.hasNext(); ) {
      FifoLeader queue = all.next();
      if (!queue.deliverer.hasClients()
          || queue.state() == null
          || queue.states.readyCount() <= 0) {
        if (!meters.containsKey(queue)) {
          queue.isWatched = false;
          all.remove();
        }
      } else if (isDelivering
          && queue.deliverer.owesDelivery()
          && !queue.dispatch().awaitsHandover(queue)) {
        next.put(queue.id(), waitOf(queue.id(), queue.progress));
      }
    }
    moving.halted.forEach(id -> next.put(id, waitOf(id, -1)));
    moving.handingOver.forEach(next::remove);
    waits = next;
    return next.entrySet().stream()
        .filter(one -> one.getValue().looks() > 0)
        .collect(Collectors.toMap(Map.Entry::getKey, one -> one.getValue().looks()));
  }

  private Wait waitOf(long queueId, long progress) {
    Wait before = waits.get(queueId);
    return new Wait(
        progress, before == null || before.progress() != progress ? 0 : before.looks() + 1);
  }
}
