package io.quorate.raftqueue.queue.leader;

import io.quorate.link.v1.QueueDetails;
import io.quorate.link.v1.StatsReply;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import io.quorate.raftqueue.queue.leader.turns.Phase;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/** The statistics of several queues of a leader. */
final class ShardStatistics {

  /** Of a queue that has never had a message or a consumer. */
  private static final StatsReply UNUSED =
      StatsReply.newBuilder().setDetails(QueueDetails.getDefaultInstance()).build();

  private ShardStatistics() {}

  /**
   * The figures that the overview of a cluster needs, of all queues together.
   *
   * @param busiest how many of the busiest queues, and of the longest, are described beside them
   */
  static StatsReply totals(QueueLeaders leaders, LeaderContext context, int busiest) {
    // All messages of a queue without a leader are ready.
    long ready = context.state().messageCount() - leaders.messagesOfDeletedQueues();
    long inStreams = 0;
    long unacked = 0;
    int consumers = 0;
    Busiest chosen = new Busiest(busiest);
    for (QueueLeader queue : leaders.all()) {
      QueueState state = queue.state();
      ready -= state == null ? 0 : state.length();
      QueueDefinition definition = context.definitions().find(queue.id());
      if (definition == null || definition.has(QueueRole.Rule.IS_COUNTED)) {
        Busy one = Busy.of(queue);
        ready += one.ready();
        inStreams += definition != null && definition.isStream() ? one.ready() : 0;
        unacked += one.unacked();
        consumers += queue.consumers().count();
        chosen.offer(one);
      }
    }
    StatsReply.Builder totals =
        StatsReply.newBuilder()
            .setReady(ready)
            .setReadyInStreams(inStreams)
            .setUnacked(unacked)
            .setConsumers(consumers);
    if (busiest > 0) {
      context.state().index().longestFirst().stream()
          .filter(queue -> leaders.awake(queue.id()) == null)
          .limit(busiest)
          .map(queue -> leaders.inspect(queue.id()))
          .filter(Objects::nonNull)
          .map(Busy::of)
          .forEach(chosen::offer);
      for (QueueLeader queue : chosen.queues()) {
        totals.addQueuesBuilder().setQueueId(queue.id()).setStats(queue.statistics().inDetail());
      }
    }
    return totals.build();
  }

  /** Of each of these queues, without deleted ones. */
  static StatsReply of(QueueLeaders queues, QueueDefinitions definitions, List<Long> queueIds) {
    StatsReply.Builder reply = StatsReply.newBuilder();
    for (long id : queueIds) {
      if (queues.isChangingShard(id)) {
        continue; // the node asks for it alone
      }
      QueueLeader queue =
          queues.isUnused(id) && !definitions.isStream(id) ? null : queues.inspect(id);
      if (queue == null ? definitions.exists(id) : !queue.isIn(Phase.CLOSED)) {
        reply
            .addQueuesBuilder()
            .setQueueId(id)
            .setStats(queue == null ? UNUSED : queue.statistics().inDetail());
      }
    }
    return reply.build();
  }

  /** The queues with the most traffic, and those with the most messages: so many of each. */
  private static final class Busiest {
    // Each has its least queue on top.
    private final PriorityQueue<Busy> byTraffic = new PriorityQueue<>(Busy.BY_TRAFFIC);
    private final PriorityQueue<Busy> byMessages = new PriorityQueue<>(Busy.BY_MESSAGES);
    private final int count;

    Busiest(int count) {
      this.count = count;
    }

    void offer(Busy one) {
      offer(byTraffic, one);
      offer(byMessages, one);
    }

    private void offer(PriorityQueue<Busy> chosen, Busy one) {
      if (chosen.size() < count) {
        chosen.add(one);
      } else if (count > 0 && chosen.comparator().compare(one, chosen.element()) > 0) {
        chosen.remove();
        chosen.add(one);
      }
    }

    List<QueueLeader> queues() {
      return Stream.concat(byTraffic.stream(), byMessages.stream())
          .map(Busy::queue)
          .distinct()
          .toList();
    }
  }

  private record Busy(QueueLeader queue, double traffic, long ready, long unacked) {
    static final Comparator<Busy> BY_MESSAGES =
        Comparator.comparingLong(one -> one.ready() + one.unacked());
    static final Comparator<Busy> BY_TRAFFIC =
        Comparator.comparingDouble(Busy::traffic).thenComparing(BY_MESSAGES);

    static Busy of(QueueLeader queue) {
      QueueLeader.Statistics figures = queue.statistics();
      return new Busy(queue, figures.traffic(), queue.readyCount(), figures.unackedCount());
    }
  }
}
