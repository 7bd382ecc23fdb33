package io.quorate.raftqueue.queue.leader.moves;

import io.quorate.link.v1.QueueHandover;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.MoveRecord;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.SettleMove;
import io.quorate.log.v1.Transaction;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueuePlace;
import io.quorate.raftqueue.operation.NamedQueues;
import io.quorate.raftqueue.queue.Moves;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.MoveContext;
import io.quorate.raftqueue.queue.leader.context.Operations;
import io.quorate.raftqueue.queue.leader.fifo.FifoLeader;
import io.quorate.raftqueue.queue.leader.handover.FrontendSessions;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The moves of queues at a leader. What has to happen next follows from the catalog and the state
 * of the shard alone ({@link #review}), so any leader can go on where another has ended.
 */
public final class ShardMoves {

  private final LeaderContext context;
  private final Moves records;
  private final QueueLeaders queues;
  private final FrontendSessions frontends;
  private final ArrivedQueues arrived;

  /** Null in a shard whose queues cannot move. */
  private final @Nullable MoveContext moves;

  private final Map<Long, Departure> departures = new HashMap<>();

  /** Queues to review at the end of the burst. */
  private final Set<Long> changed = new TreeSet<>();

  public ShardMoves(LeaderContext context, QueueLeaders queues, FrontendSessions frontends) {
    this.context = context;
    this.records = context.state().moves();
    this.queues = queues;
    this.frontends = frontends;
    this.arrived = new ArrivedQueues(context, queues, frontends);
    this.moves = context.shard() < 0 ? null : context.definitions().moves();
    for (MoveRecord record : records.all()) {
      if (record.getArrivedBy() > record.getLeftBy() && !isPlaced(record)) {
        arrived.begin(record); // an earlier leader has opened it
      }
    }
  }

  private boolean isPlaced(MoveRecord record) {
    QueuePlace place = moves == null ? null : moves.places().place(record.getQueueId());
    return place != null && place.placedBy() >= record.getArrivedBy();
  }

  // ---- decide

  /**
   * An operation of a session without the queues that are not here; the same object if all are.
   * Apply could not tell later that they were missing when it was decided.
   */
  public Operation withoutAbsentQueues(Operation operation) {
    if (records.isEmpty() && departures.isEmpty()) {
      return operation;
    }
    LongPredicate isAway =
        operation.hasHold() ? id -> records.isAway(id) || isClosedToHolds(id) : records::isAway;
    if (!NamedQueues.any(operation, isAway)) {
      return operation;
    }
    Operation.Builder rest = Operation.newBuilder().setSequence(operation.getSequence());
    if (operation.hasEnqueue()) {
      rest.setEnqueue(NamedQueues.only(operation, isAway.negate()).getEnqueue());
    } else if (NamedQueues.isAtomic(operation)) {
      rest.setTransaction(Transaction.getDefaultInstance());
    } else {
      rest.setAck(DeliveredMessages.getDefaultInstance());
    }
    return rest.addAllMovedQueueIds(NamedQueues.matching(operation, isAway)).build();
  }

  private boolean isClosedToHolds(long id) {
    Departure departure = departures.get(id);
    return departure != null && departure.isClosedToHolds();
  }

  public void onHandover(FrontendSession frontend, QueueHandover handover) {
    arrived.onHandover(frontend, handover);
  }

  // ---- the catalog

  /** The catalog has all changes from before this leadership. */
  public void catalogRefreshed() {
    for (MoveRecord record : records.all()) {
      changed.add(record.getQueueId());
      if (isPlaced(record)) {
        arrived.end(record.getQueueId()); // only this node's catalog was behind
      }
    }
    if (moves != null) {
      changed.addAll(moves.places().movedQueueIds());
    }
  }

  /** A snapshot does not name a queue that has begun a move and been deleted since the last one. */
  public void catalogRestored() {
    records.all().forEach(record -> changed.add(record.getQueueId()));
  }

  public void placesChanged(Collection<Long> queueIds) {
    if (moves != null) { // otherwise no review would ever remove them
      changed.addAll(queueIds);
    }
  }

  public void endBurst() {
    if (!changed.isEmpty() && queues.isCatalogRefreshed() && moves != null) {
      List<Long> ids = List.copyOf(changed);
      changed.clear();
      ids.forEach(id -> review(id, moves));
    }
  }

  private void review(long id, MoveContext node) {
    QueuePlace place = node.places().place(id);
    if (place == null) {
      stopDeparture(id);
      if (records.has(id) && node.places().isDeleted(id)) {
        arrived.end(id);
        context.append(Operations.deletion(id, context.definitions()));
      }
      return;
    }
    MoveRecord record = records.of(id);
    settle(record, place);
    if (place.placedBy() >= record.getArrivedBy()) {
      arrived.onPlaced(id);
    }
    QueueMove move = place.move();
    if (record.getLeftBy() > Math.max(place.placedBy(), record.getArrivedBy())) {
      if (record.getIsSealed()) {
        if (move == null || move.number() != record.getLeftBy() || !move.isCommitted()) {
          node.request(new CatalogChange.ResumeMove(id, record.getLeftBy(), record.getLeftTo()));
        }
        depart(node, id, record.getLeftBy(), record.getLeftTo(), true);
      } else { // this node's catalog is behind, or the catalog has lost the end of its log
        stopDeparture(id);
        node.request(new CatalogChange.FinishMove(id, record.getLeftBy(), record.getLeftTo()));
      }
    } else if (move != null
        && move.from() == context.shard()
        && move.number() > record.getArrivedBy()) {
      depart(node, id, move.number(), move.to(), move.isCommitted());
    } else {
      stopDeparture(id);
      if (isOpenUnnoticed(record, place)) {
        node.request(new CatalogChange.ResumeMove(id, record.getArrivedBy(), context.shard()));
      }
    }
  }

  /**
   * Whether the queue has arrived by a move that the catalog and the source have lost with a
   * majority. No client reaches its messages here, and a move to a third shard would drop them. A
   * catalog that is only behind on this node ignores the request.
   */
  private boolean isOpenUnnoticed(MoveRecord record, QueuePlace place) {
    QueueMove move = place.move();
    return record.getArrivedBy() > Math.max(place.placedBy(), record.getLeftBy())
        && place.shard() != context.shard()
        && (move == null || (!move.isCommitted() && move.to() != context.shard()));
  }

  /** Brings the state in line with moves that have ended. */
  private void settle(MoveRecord record, QueuePlace place) {
    long id = record.getQueueId();
    long incoming = record.getIncoming();
    QueueMove move = place.move();
    boolean isHere = place.shard() == context.shard();
    if (place.placedBy() > record.getArrivedBy() && place.placedBy() >= record.getLeftBy()) {
      if (isHere) {
        append(id, place.placedBy(), SettleMove.Kind.ARRIVED, place);
        return;
      }
      if (record.getIsSealed() || context.state().queue(id) != null) {
        append(id, place.placedBy(), SettleMove.Kind.LEFT, place);
      }
    }
    if (incoming != 0
        && incoming <= place.knownUpTo()
        && (move == null || move.number() != incoming)) {
      append(id, incoming, SettleMove.Kind.CANCELLED, place);
    }
  }

  private void append(long id, long move, SettleMove.Kind kind, QueuePlace place) {
    context.append(
        Operation.newBuilder()
            .setSettleMove(
                SettleMove.newBuilder()
                    .setQueueId(id)
                    .setMove(move)
                    .setKind(kind)
                    .setToShard(place.shard())));
  }

  private void depart(MoveContext node, long id, long number, int target, boolean isCommitted) {
    Departure departure = departures.get(id);
    if (departure == null || departure.number() != number) {
      stopDeparture(id);
      departure = new Departure(context, node, queues, id, number, target);
      departures.put(id, departure);
    }
    departure.proceed(isCommitted);
  }

  private void stopDeparture(long id) {
    Departure departure = departures.remove(id);
    if (departure != null) {
      departure.stop();
    }
  }

  // ---- react

  public void onMove(long id, Moves.Event event) {
    changed.add(id);
    if (event == Moves.Event.LEFT || event == Moves.Event.ARRIVED) {
      dropLeader(id);
    }
    if (event == Moves.Event.ARRIVED) {
      stopDeparture(id);
      arrived.begin(records.of(id));
      queues.get(id).scheduleLease();
      return;
    }
    Departure departure = departures.get(id);
    if (departure != null && event != Moves.Event.COPY_BEGUN) {
      departure.onSealDecided();
    }
  }

  /** Its record is gone, so no review would end the wait of requests for the queue. */
  public void onQueueDeleted(long id) {
    arrived.end(id);
  }

  /** The consumers are not ended: their nodes hand them over when the catalog changes. */
  private void dropLeader(long id) {
    if (queues.awake(id) instanceof FifoLeader queue) {
      queue.deliverer.onLeft();
      queue.deadLetters.clear();
    }
    frontends.forget(id);
    queues.remove(id);
    arrived.end(id);
  }
}
