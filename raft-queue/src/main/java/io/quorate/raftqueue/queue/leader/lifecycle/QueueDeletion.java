package io.quorate.raftqueue.queue.leader.lifecycle;

import io.quorate.link.v1.DeleteRequest;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.StatsReply;
import io.quorate.log.v1.CloseQueue;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.SetHadConsumer;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.Remnant;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.leader.turns.Phase;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a queue is deleted, where that depends on its messages or consumers. The decision
 * is an operation in the log: it closes the queue, which accepts no message and no consumer from
 * then on, whichever replica leads. Then the definition is deleted. A queue whose letters are stuck
 * is not closed at a request, but becomes a {@link Remnant}.
 *
 * <p>An auto-delete queue is deleted when it has lost its last consumer. That it has had one is
 * replicated before the consumer is confirmed, since the next leader may never hear of it. A bridge
 * is not recorded, because the broker itself ends its consumer at each restart.
 */
public final class QueueDeletion {

  /** Which value of {@link QueueState#hadConsumer} is proposed and not applied. */
  private enum Proposed {
    NONE,
    HAD_CONSUMER,
    HAD_NONE
  }

  private enum Occasion {
    REQUESTED,
    EXPIRED,
    ABANDONED
  }

  /** A record, so that a deletion waits once for the catalog or for its slice. */
  private record Review(QueueDeletion deletion) implements Runnable {
    @Override
    public void run() {
      deletion.review();
    }
  }

  private final QueueLeader queue;
  private final LeaderContext context;
  private final QueueLeaders leaders;
  private final QueueDefinitions definitions;
  private Proposed proposed = Proposed.NONE;
  private boolean creationProposed;
  private boolean closing;
  private @Nullable String requester;

  /** How often the queue has lost its last consumer. */
  private long removals;

  /**
   * The deletions that wait for the catalog or for a debt, each with what was owed when it became
   * due.
   */
  private final Map<Occasion, QueueLeader.Debt> due = new EnumMap<>(Occasion.class);

  private boolean isReviewScheduled;

  /** Whether only a request to consume has kept it from being closed as abandoned. */
  private boolean isSparedForConsumer;

  /** Whether a request has waited since the last review. It is gone if its link has broken. */
  private boolean isRequestWaiting;

  public QueueDeletion(QueueLeader queue, LeaderContext context, QueueLeaders leaders) {
    this.queue = queue;
    this.context = context;
    this.leaders = leaders;
    this.definitions = context.definitions();
  }

  /** Whether the queue is in the shard's state, or will be. */
  public boolean isCreated() {
    return creationProposed || queue.state() != null;
  }

  /** A queue enters the shard's state with its first message. */
  public void createIfMissing() {
    if (!isCreated()) {
      creationProposed = true;
      queue.create();
    }
  }

  /** See {@link Phase#CLOSING}. */
  public boolean isClosing() {
    return closing;
  }

  /** Whether no deletion is due, and the log has no creation or consumer that is not applied. */
  public boolean isIdle() {
    return due.isEmpty()
        && (queue.state() != null || !creationProposed)
        && (proposed == Proposed.NONE || (proposed == Proposed.HAD_NONE && !hadConsumer()));
  }

  /** Whether the log has its first consumer, and has not applied that. */
  public boolean isRecordingConsumer() {
    return proposed == Proposed.HAD_CONSUMER && !hadConsumer() && queue.admits(Act.MAINTAIN);
  }

  /** Whether a request waits for letters to leave, which can take seconds. */
  public boolean isAwaitingDebt() {
    return due.containsKey(Occasion.REQUESTED);
  }

  /** False for a queue that is set aside: its messages wait for the operator. */
  private boolean hadConsumer() {
    QueueState state = queue.state();
    return state != null && state.hadConsumer() && queue.admits(Act.MAINTAIN);
  }

  // ---- decide

  /** Decides a request to delete the queue. False if the reply has to wait, as for the log. */
  public boolean serve(FrontendSession frontend, Request request) {
    DeleteRequest delete = request.getDelete();
    if (delete.getIfHadConsumer() && !hadConsumer()) {
      return refuse(frontend, request, "declared again"); // and it has had no consumer since
    }
    if (delete.getIfHadConsumer() && proposed == Proposed.HAD_NONE) {
      return false;
    }
    if (delete.getIfUnused() && queue.consumers().anyActive()) {
      return refuse(frontend, request, "in use");
    }
    if (delete.getIfUnused() && !leaders.consumersKnown(queue.id())) {
      return false;
    }
    if (delete.getIfEmpty()
        && (queue.readyCount() > 0 || context.state().holds().isReserved(queue.id()))) {
      return refuse(frontend, request, "not empty");
    }
    Turn turn = queue.beginTurn();
    if (!turn.requireLease()) {
      if (leaders.catalog.isOverdue()) { // the later requests of the node must go on
        frontend.refuse(request.getId(), Reason.UNAVAILABLE, "the catalog has no majority");
      }
      return leaders.catalog.isOverdue();
    }
    if (delete.getIfArgumentsCount() > 0 && !hasArguments(delete.getIfArgumentsMap())) {
      return refuse(frontend, request, "has other arguments");
    }
    QueueLeader.Debt debt = debtOf(Occasion.REQUESTED);
    // The letters of a paid debt are stored until their acks are applied.
    boolean isPaid = debt.isPaid(turn);
    boolean isTooFull = delete.getIfEmpty() && !queue.isEmpty();
    if ((!isPaid || isTooFull) && !debt.isStuck()) {
      isRequestWaiting = true;
      reviewLater();
      return false;
    }
    due.remove(Occasion.REQUESTED);
    if (isTooFull) {
      return refuse(frontend, request, "not empty");
    }
    if (delete.getIfHadConsumer() && (!isPaid || owesLetters(turn))) {
      return refuse(frontend, request, "dead letters wait"); // closeIfAbandoned deletes the queue
    }
    if (!delete.getIfEmpty() && !delete.getIfHadConsumer() && owesLetters(turn)) {
      // The requesting node leaves a remnant if the reply has letters. Those in the log count too.
      StatsReply stats = queue.statistics().ofQueue();
      frontend.reply(
          Reply.newBuilder()
              .setId(request.getId())
              .setStats(stats.toBuilder().setDeadLetters(Math.max(1, stats.getDeadLetters()))));
      return true;
    }
    if (!delete.getIfEmpty() || !queue.releases().anyRequeuing()) {
      // Messages in flight are not counted yet: one that is applied first makes the operation void.
      QueueState state = queue.state();
      long next = state == null ? 1 : state.nextPosition();
      close(
          disposalOf(delete),
          CloseQueue.newBuilder()
              .setIfNextPosition(delete.getIfEmpty() ? next : 0)
              .setRequest(frontend.idInLog(request))
              .setReady(queue.readyCount())
              .setNextPosition(next));
    }
    return false;
  }

  /**
   * Whether letters must outlive the queue, also those that came while its deletion waited. A queue
   * that is set aside forwards none.
   */
  private boolean owesLetters(Turn turn) {
    QueueDefinition definition = definitions.find(queue.id());
    return definition != null
        && Remnant.isPossible(definition)
        && queue.admits(Act.MAINTAIN)
        && !queue.debt().isPaid(turn);
  }

  private boolean hasArguments(Map<String, String> wanted) {
    QueueDefinition definition = definitions.find(queue.id());
    return definition != null
        && wanted.entrySet().stream()
            .allMatch(one -> one.getValue().equals(definition.arguments().get(one.getKey())));
  }

  private boolean refuse(FrontendSession frontend, Request request, String text) {
    due.remove(Occasion.REQUESTED);
    frontend.refuse(request.getId(), Reason.PRECONDITION_FAILED, text);
    return true;
  }

  /** The user who has closed the queue; null if the broker has, or an earlier leader. */
  public @Nullable String requester() {
    return requester;
  }

  private static Disposal.Builder disposalOf(DeleteRequest delete) {
    Disposal.Builder disposal =
        Disposal.newBuilder()
            .setCause(
                delete.getIfHadConsumer() ? Disposal.Cause.AUTO_DELETED : Disposal.Cause.DELETED)
            .setIsForever(delete.getIsForever());
    return delete.hasUser() ? disposal.setUser(delete.getUser()) : disposal;
  }

  private void close(Disposal.Builder disposal, CloseQueue.Builder close) {
    requester = disposal.hasUser() ? disposal.getUser() : null;
    close.setDisposal(disposal);
    closing = true;
    createIfMissing();
    context.append(Operation.newBuilder().setCloseQueue(close.setQueueId(queue.id())));
  }

  /** Closes a queue that was not used for the time that its settings allow. */
  public void closeIfExpired() {
    closeWhenPaid(Occasion.EXPIRED, queue.admits(Act.EXPIRE));
  }

  /** A remnant is empty. */
  public void closeRemnant() {
    if (queue.admits(Act.CLOSE) && queue.beginTurn().requireLease()) {
      close(Disposal.newBuilder(), CloseQueue.newBuilder());
    }
  }

  public void onUsed() {
    due.remove(Occasion.EXPIRED);
  }

  /**
   * The node of the last consumer asks for the deletion of an auto-delete queue. But its request
   * can time out, and it makes none for a consumer that it has given up. So the leader checks too.
   */
  public void onConsumerRemoved() {
    due.remove(Occasion.ABANDONED); // this consumer has its own time to return
    if (hadConsumer() || proposed != Proposed.NONE) {
      leaders.mayBeAbandoned(queue);
    }
    if (definitions.isAutoDelete(queue.id()) && !queue.consumers().anyActive()) {
      long removal = ++removals;
      context.schedule(
          () -> {
            if (removal == removals
                && leaders.awake(queue.id()) == queue
                && leaders.consumersKnown()) {
              leaders.closeIfAbandoned(queue);
            }
          },
          context.options().reconnectGraceMs());
    }
  }

  /**
   * Closes an auto-delete queue that lost its last consumer. A queue looks the same between the
   * record of its first consumer and the acceptance of that consumer.
   */
  public void closeIfAbandoned() {
    boolean isAbandoned =
        hadConsumer()
            && definitions.isAutoDelete(queue.id())
            && !queue.consumers().anyActive()
            && proposed != Proposed.HAD_NONE;
    isSparedForConsumer = isAbandoned && leaders.isConsumerWaiting.test(queue.id());
    closeWhenPaid(Occasion.ABANDONED, isAbandoned && !isSparedForConsumer);
  }

  /** A request to consume has its reply. If that is a refusal, the queue is still abandoned. */
  public void onConsumeServed() {
    if (isSparedForConsumer) {
      leaders.closeIfAbandoned(queue);
    }
  }

  private void closeWhenPaid(Occasion occasion, boolean isDue) {
    Phase phase = queue.phase(Act.CLOSE);
    if (!isDue || phase == Phase.CLOSED) {
      due.remove(occasion);
      return;
    }
    QueueLeader.Debt debt = debtOf(occasion);
    Turn turn = queue.beginTurn();
    if (phase != Phase.OPEN) {
      reviewLater();
    } else if (!leaders.slices.hasRoom()) {
      leaders.slices.await(new Review(this));
    } else if (!turn.hasLease()) { // only a current catalog tells what is due, and what is owed
      leaders.catalog.await(new Review(this));
    } else if (occasion == Occasion.EXPIRED
        && !(queue.admits(Act.EXPIRE) && queue.hasExpired(turn))) {
      due.remove(occasion);
    } else if (!debt.isPaid(turn)) {
      reviewLater();
    } else if (owesLetters(turn)) {
      due.put(occasion, queue.debt());
      reviewLater();
    } else {
      due.remove(occasion);
      Disposal.Cause cause =
          occasion == Occasion.EXPIRED ? Disposal.Cause.EXPIRED : Disposal.Cause.AUTO_DELETED;
      close(Disposal.newBuilder().setCause(cause), CloseQueue.newBuilder());
    }
  }

  private QueueLeader.Debt debtOf(Occasion occasion) {
    return due.computeIfAbsent(occasion, none -> queue.debt());
  }

  /** The timer also causes a burst, in which a waiting request is served again. */
  private void reviewLater() {
    if (!isReviewScheduled) {
      isReviewScheduled = true;
      context.schedule(
          () -> {
            isReviewScheduled = false;
            if (isRequestWaiting) {
              isRequestWaiting = false;
              reviewLater();
            } else {
              due.remove(Occasion.REQUESTED);
            }
            review();
          },
          QueueLeader.Debt.CHECK_MS);
    }
  }

  private void review() {
    if (leaders.awake(queue.id()) == queue
        && !leaders.runUnlessRefused(queue.id(), this::closeIfDue)) {
      reviewLater();
    }
  }

  private void closeIfDue() {
    if (due.containsKey(Occasion.EXPIRED)) {
      closeIfExpired();
    }
    if (due.containsKey(Occasion.ABANDONED)) {
      closeIfAbandoned();
    }
  }

  // ---- whether the queue has had a consumer

  /**
   * Records that an auto-delete queue has a consumer.
   *
   * @return whether that is replicated
   */
  public boolean recordConsumer() {
    if (hadConsumer()) {
      return proposed != Proposed.HAD_NONE;
    }
    // An old catalog can still have a queue that an earlier leader has deleted.
    if (proposed != Proposed.HAD_CONSUMER && (isCreated() || leaders.isCatalogRefreshed())) {
      createIfMissing();
      propose(Proposed.HAD_CONSUMER);
    }
    return false;
  }

  /**
   * The queue was declared again. If all its consumers are on unreachable nodes, it waits for a new
   * consumer instead of being deleted with the lost ones.
   *
   * @return whether that is replicated, or not needed
   */
  public boolean redeclare() {
    if (!hadConsumer()) {
      if (proposed == Proposed.HAD_NONE) {
        proposed = Proposed.NONE;
      }
      return true;
    }
    if (proposed == Proposed.HAD_NONE) {
      return false;
    }
    if (!definitions.isAutoDelete(queue.id()) || queue.consumers().anyConnected()) {
      return true;
    }
    propose(Proposed.HAD_NONE);
    return false;
  }

  private void propose(Proposed value) {
    proposed = value;
    leaders.mayBeAbandoned(queue); // the consumer may never come
    context.append(
        Operation.newBuilder()
            .setSetHadConsumer(
                SetHadConsumer.newBuilder()
                    .setQueueId(queue.id())
                    .setHadConsumer(value == Proposed.HAD_CONSUMER)));
  }

  /** Records a consumer that was handed over; true when nothing is left to record. */
  boolean recordAttachedConsumers() {
    return !definitions.exists(queue.id())
        || !definitions.isAutoDelete(queue.id())
        || queue.isIn(Phase.CLOSED)
        || recordConsumer();
  }

  // ---- react

  public void onCloseDecided() {
    closing = false;
  }
}
