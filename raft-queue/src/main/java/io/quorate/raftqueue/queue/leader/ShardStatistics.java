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
import java.util.ArrayList;
import java.util.Collection;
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
    List<QueueLeader> queues = new ArrayList<>();
    for (QueueLeader queue : leaders.all()) {
      QueueState state = queue.state();
      ready -= state == null ? 0 : state.length();
      QueueDefinition definition = context.definitions().find(queue.id());
      if (definition == null || definition.has(QueueRole.Rule.IS_COUNTED)) {
        queues.add(queue);
      }
    }
    long inStreams = 0;
    long unacked = 0;
    int consumers = 0;
    for (QueueLeader queue : queues) {
      ready += queue.readyCount();
      inStreams += context.definitions().isStream(queue.id()) ? queue.readyCount() : 0;
      unacked += queue.statistics().unackedCount();
      consumers += queue.consumers().count();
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
          .forEach(queues::add);
      for (QueueLeader queue : busiest(queues, busiest)) {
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

  /** Those with the most traffic, and those with the most messages: so many of each. */
  private static Collection<QueueLeader> busiest(List<QueueLeader> queues, int count) {
    PriorityQueue<Busy> busiest = new PriorityQueue<>(Busy.BY_TRAFFIC); // the least one on top
    PriorityQueue<Busy> longest = new PriorityQueue<>(Busy.BY_MESSAGES);
    for (QueueLeader queue : queues) {
      long messages = queue.readyCount() + queue.statistics().unackedCount();
      Busy one = new Busy(queue, queue.statistics().traffic(), messages);
      addTo(busiest, one, count);
      addTo(longest, one, count);
    }
    return Stream.concat(busiest.stream(), longest.stream()).map(Busy::queue).distinct().toList();
  }

  private static void addTo(PriorityQueue<Busy> chosen, Busy one, int count) {
    if (chosen.size() < count) {
      chosen.add(one);
    } else if (chosen.comparator().compare(one, chosen.element()) > 0) {
      chosen.remove();
      chosen.add(one);
    }
  }

  private record Busy(QueueLeader queue, double traffic, long messages) {
    static final Comparator<Busy> BY_MESSAGES = Comparator.comparingLong(Busy::messages);
    static final Comparator<Busy> BY_TRAFFIC =
        Comparator.comparingDouble(Busy::traffic).thenComparing(BY_MESSAGES);
  }
}
