package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.Operations;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.leader.handover.FrontendSessions;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import io.quorate.raftqueue.queue.leader.turns.Phase;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * What a leader does for queues although no client asks: it wakes those on its {@link Agenda},
 * deletes those without a definition, and lets idle ones rest. Each burst does a bounded part.
 */
final class QueueUpkeep {

  private static final long[] NONE = {};

  private final LeaderContext context;
  private final QueueDefinitions definitions;
  private final Agenda agenda;
  private final QueueLeaders queues;
  private final FrontendSessions frontends;
  private final LongConsumer onClosed;
  private final LongConsumer attend = this::attend;

  /** Queues that may need their leader, from {@link #next} on. */
  private long[] backlog;

  private int next;

  /**
   * @param onClosed receives a closed queue that still has its definition
   */
  QueueUpkeep(
      LeaderContext context,
      Agenda agenda,
      QueueLeaders queues,
      FrontendSessions frontends,
      LongConsumer onClosed) {
    this.onClosed = onClosed;
    this.context = context;
    this.definitions = context.definitions();
    this.agenda = agenda;
    this.queues = queues;
    this.frontends = frontends;
    this.backlog = agenda.candidates().toArray();
  }

  /** At the end of each burst, before the deliveries. */
  void run() {
    if (next < backlog.length) {
      attendBacklog();
    }
    boolean hasMore = agenda.review(context.burstNanos(), context.bounds(), attend);
    queues.isWakingQueues &= hasMore || next < backlog.length || !queues.isCatalogRefreshed();
    if (restIdleQueues() || hasMore || next < backlog.length) {
      queues.turns.scheduleNextBurst();
    }
  }

  private void attendBacklog() {
    int end = Math.min(backlog.length, next + context.bounds().burstQueues());
    while (next < end) {
      definitionChanged(backlog[next++]);
    }
    if (next == backlog.length) {
      backlog = NONE;
      next = 0;
      queues.closeAbandoned(); // the handover may have ended before these were awake
    }
  }

  void definitionChanged(long id) {
    if (agenda.check(id) || !queues.isUnknown(id)) {
      attend(id);
    }
  }

  /** A snapshot has replaced the catalog, and no deletion was reported. */
  void onCatalogRestored() {
    backlog = LongStream.concat(agenda.candidates(), queues.knownIds()).toArray();
    next = 0;
  }

  /** Gives a queue a leader, which then sets its timers and follows its rules. */
  private void attend(long id) {
    queues.runUnlessRefused(
        id,
        () -> {
          if (definitions.isDeleted(id)) {
            definitionDeleted(id, null);
            return;
          }
          QueueLeader queue = queues.get(id);
          if (queue.isIn(Phase.CLOSED) && definitions.exists(id)) {
            onClosed.accept(id);
          }
          queue.readSettings();
          queue.scheduleLease();
          queue.touch();
        });
  }

  /** Whether more queues are due. */
  private boolean restIdleQueues() {
    for (int left = context.bounds().burstQueues(); left > 0; left--) {
      if (!queues.isLookDue()) {
        return false;
      }
      QueueLeader unused = queues.takeUnused();
      if (unused != null && unused.isIdle() && !agenda.check(unused.id())) {
        frontends.forget(unused.id());
        queues.rest(unused);
      }
    }
    return true;
  }

  void definitionDeleted(long id, @Nullable QueueDefinition former) {
    QueueState stored = context.state().queue(id);
    QueueLeader queue = queues.awake(id);
    boolean isCreated = stored != null || (queue != null && queue.deletion().isCreated());
    if (isCreated && queues.beginDeletion(id)) {
      if (stored != null) {
        definitions.auditRemoval(id, former, stored.disposal(), stored.length());
      }
      Operation.Builder deletion = Operations.deletion(id, definitions);
      queues.slices.run(() -> context.append(deletion));
    }
    remove(id);
  }

  void onQueueDeleted(long id) {
    remove(id);
    queues.endDeletion(id);
  }

  private void remove(long id) {
    QueueLeader queue = queues.awake(id);
    if (queue != null) {
      queue.onDeleted();
    }
    frontends.endConsumers(id);
    queues.remove(id);
  }
}
