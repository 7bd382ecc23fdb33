package io.quorate.raftqueue.queue.leader.streams;

import io.quorate.link.v1.ConsumerState;
import io.quorate.link.v1.MemberState;
import io.quorate.link.v1.RemovalCount;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.StatsReply;
import io.quorate.link.v1.StreamQuery;
import io.quorate.link.v1.Subscribed;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.consumers.QueueConsumers;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.lifecycle.Memo;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueDeletion;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.leader.turns.CostMeter;
import io.quorate.raftqueue.queue.leader.turns.Phase;
import io.quorate.raftqueue.queue.leader.turns.ScheduledQueue;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.stream.StreamState;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A stream at its leader. It delivers nothing: readers pull from any replica, and are its consumers
 * only to be counted, to learn of its deletion, and to take turns in {@link ConsumerGroups}.
 */
public final class StreamLeader extends ScheduledQueue
    implements QueueLeader, QueueLeader.Subscriptions {
  private static final long WAIT_MS = 10;

  final ConsumerGroups groups = new ConsumerGroups();
  final QueueLeaders leaders;
  private final QueueConsumers consumers = new QueueConsumers();
  private final QueueDeletion deletion;
  private final Retention retention;
  private final StreamStatistics statistics;

  /** Sessions that have ended with operations in the log: the next member needs their offsets. */
  private final Set<FrontendSession> ended = new HashSet<>();

  private boolean isWaiting;

  public StreamLeader(long id, LeaderContext context, QueueLeaders leaders) {
    super(id, context, leaders);
    this.leaders = leaders;
    this.deletion = new QueueDeletion(this, context, leaders);
    this.retention = new Retention(this);
    this.statistics = new StreamStatistics(this);
  }

  /** Null until its first operation. */
  @Nullable StreamState stream() {
    QueueState state = state();
    return state == null ? null : state.stream();
  }

  @Override
  public QueueConsumers consumers() {
    return consumers;
  }

  @Override
  public QueueDeletion deletion() {
    return deletion;
  }

  @Override
  public Releases releases() {
    return Releases.NONE;
  }

  @Override
  public Subscriptions subscriptions() {
    return this;
  }

  @Override
  public StreamStatistics statistics() {
    return statistics;
  }

  @Override
  public long readyCount() {
    StreamState stream = stream();
    return stream == null ? 0 : stream.records();
  }

  @Override
  public boolean isEmpty() {
    return readyCount() == 0;
  }

  @Override
  public boolean awaitsOwnOperation(Phase phase) {
    return phase == Phase.CLOSING && deletion.isClosing();
  }

  // ---- rest

  @Override
  public boolean isIdle() {
    return !touched
        && !awaitsCatalog()
        && admits(Act.REST)
        && !isWaiting
        && consumers.isEmpty()
        && ended.isEmpty()
        && !retention.isBusy()
        && deletion.isIdle();
  }

  @Override
  public @Nullable Memo memo() {
    return statistics.memo();
  }

  @Override
  public void recall(Memo memo) {
    statistics.recall(memo);
  }

  // ---- decide

  @Override
  public void create() {
    context.append(
        Operation.newBuilder()
            .setCreateQueue(CreateQueue.newBuilder().setQueueId(id()).setStream(true)));
    retention.begin();
  }

  @Override
  public @Nullable Placement place(Enqueue enqueue, Turn turn, boolean cannotWait) {
    return !enqueue.hasForwarder() && !admits(Act.PUBLISH)
        ? Placement.newBuilder().setRefused(true).build()
        : null;
  }

  @Override
  public boolean serve(FrontendSession frontend, Request request) {
    Reply.Builder reply = Reply.newBuilder().setId(request.getId());
    switch (request.getKindCase()) {
      case CONSUME ->
          frontend.reply(reply.setSubscribed(subscribe(frontend, request.getConsume())));
      case CANCEL -> {
        Consumer consumer = frontend.consumers().remove(request.getCancel());
        if (consumer != null) {
          remove(consumer);
        }
        frontend.confirmLast(request.getId());
      }
      case STEP_DOWN -> {
        Consumer consumer = frontend.consumers().get(request.getStepDown());
        if (consumer != null) {
          groups.onSteppedDown(consumer);
          touch();
        }
        frontend.confirm(request.getId());
      }
      case STREAM -> {
        StreamQuery query = request.getStream();
        if (!query.hasTracking() && !context.mayDeliver()) {
          touch(); // so there is another burst soon
          return false;
        }
        frontend.reply(reply.setStream(statistics.answer(query)));
      }
      case REDECLARE -> frontend.reply(reply.setStats(statistics.ofQueue()));
      case STATS ->
          frontend.reply(
              reply.setStats(
                  request.getStats().getWithConsumers()
                      ? StatsReply.getDefaultInstance() // none has messages
                      : statistics.inDetail()));
      case DRAIN, ROOM, TENANT_ROOM -> frontend.confirm(request.getId());
      case GET,
          PURGE,
          PEEK,
          DELETE,
          FORWARDED,
          LAST_DELIVERIES,
          TRASH,
          REMOVALS,
          LAST_SEQUENCE,
          LARGEST_TENANTS,
          KIND_NOT_SET ->
          frontend.refuse(
              request.getId(), Reason.PRECONDITION_FAILED, "expected a queue, got a stream");
    }
    return true;
  }

  @Override
  public long countRemovals(QueueSettings next, RemovalCount.Builder count, long maxSteps) {
    StreamState stream = Objects.requireNonNull(stream());
    count.addAllParts(
        Retention.forecast(stream, next, recorded().historyWith(next), context.clusterTimeMs()));
    count.setStage(RemovalCount.Stage.DONE);
    return stream.segments().size();
  }

  // ---- consumers

  private Subscribed subscribe(FrontendSession frontend, ConsumerState state) {
    Consumer consumer = new Consumer(frontend, state);
    frontend.consumers().add(consumer);
    consumers.add(consumer);
    if (!state.hasMember()) {
      return Subscribed.getDefaultInstance();
    }
    touch();
    return Subscribed.newBuilder().setRank(groups.join(consumer, context.clusterTimeMs())).build();
  }

  @Override
  public void handOver(Consumer consumer, ConsumerState state) {
    if (consumer.cancelled && state.getMember().getRole() == MemberState.Role.WAITING) {
      return;
    }
    consumer.frontend().consumers().add(consumer);
    consumers.add(consumer);
    if (state.hasMember()) {
      groups.handOver(consumer, leaders.isDelivering());
      touch();
    }
  }

  @Override
  public void remove(Consumer consumer) {
    consumers.remove(consumer);
    groups.remove(consumer);
    FrontendSession frontend = consumer.frontend();
    if (!frontend.connected && !frontend.isSettled()) {
      ended.add(frontend);
      context.requestFlush();
    }
    touch();
  }

  // ---- react

  @Override
  public int deliver(int maxSteps) {
    StreamState stream = stream();
    ended.removeIf(FrontendSession::isSettled);
    if (ended.isEmpty()) {
      groups.giveTurns(name -> stream == null ? null : stream.offsets().get(name));
    } else if (!isWaiting) {
      isWaiting = true;
      context.schedule(
          () -> {
            isWaiting = false;
            touch();
          },
          WAIT_MS);
    }
    retention.check();
    return 0;
  }

  @Override
  public void onAppended(QueueState state, int records, long bytes) {
    statistics.onAppended(records);
    charge((long) records * CostMeter.RECORD + bytes, context.state().sendingNode());
    context.announceCommit();
    QueueSettings limits = settings();
    if (Math.min(limits.maxBytes(), limits.maxAgeMs()) != QueueSettings.UNLIMITED) {
      touch();
    }
  }

  @Override
  public void onCutApplied(QueueState state) {
    retention.onCutApplied();
    context.announceCommit();
    touch();
  }
}
