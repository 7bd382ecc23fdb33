package io.quorate.raftqueue.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.log.v1.MovePart;
import io.quorate.log.v1.MoveRecord;
import io.quorate.log.v1.MovedRange;
import io.quorate.log.v1.OpenQueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.SealQueue;
import io.quorate.log.v1.SettleMove;
import io.quorate.raftqueue.operation.NamedQueues;
import io.quorate.raftqueue.queue.Ledger.Item;
import io.quorate.raftqueue.queue.Moves.Event;
import io.quorate.raftqueue.queue.ShardState.Outcome;
import io.quorate.raftqueue.queue.storage.MessageRanges;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongPredicate;

/**
 * Applies the operations that move a queue, and turns away those of sessions that come too late.
 *
 * <p>Invariant: a queue is open in one shard at most. The target opens it only after the source's
 * seal, which nothing undoes, and only if its copy has the checksum of what was sealed. A source
 * that loses its seal with a majority breaks this. Then both keep their messages, and the move ends
 * only when the source has none.
 */
final class MoveApplier {

  private final ShardState state;
  private final Moves moves;
  private final ApplyListener listener;

  MoveApplier(ShardState state, ApplyListener listener) {
    this.state = state;
    this.moves = state.moves();
    this.listener = listener;
  }

  // ---- operations of sessions

  /** False in a shard that has seen no move. */
  boolean mayTurnAway(SessionState session, Operation operation) {
    return !moves.isEmpty() || session.anyTurnedAway() || operation.getMovedQueueIdsCount() > 0;
  }

  /**
   * Applies the next operation of a session to those of its queues that are here. The node sends it
   * to the others again.
   *
   * <p>A queue can return before the node has learned that it had left. So it goes on turning the
   * session away until {@code ForgetMoved}: no operation overtakes an earlier one.
   */
  void applyNext(SessionState session, Operation operation, Function<Operation, Outcome> apply) {
    if (operation.hasForgetMoved()) {
      session.forgetTurnedAway(operation.getForgetMoved().getQueueId());
    }
    LongPredicate isAway = id -> moves.isAway(id) || session.isTurnedAwayBy(id);
    boolean hasLeftSinceDecision = NamedQueues.any(operation, isAway);
    if (!hasLeftSinceDecision && operation.getMovedQueueIdsCount() == 0) {
      session.advance(apply.apply(operation));
      return;
    }
    Set<Long> away = new LinkedHashSet<>(operation.getMovedQueueIdsList());
    away.addAll(NamedQueues.matching(operation, isAway));
    if (hasLeftSinceDecision) {
      listener.onRefused(partsFor(operation, isAway));
    }
    Outcome ofOthers =
        operation.hasEnqueue()
            ? apply.apply(NamedQueues.only(operation, isAway.negate()))
            : Outcome.UNROUTED;
    // The client of a transaction waits for its outcome, so nothing can overtake it.
    session.advance(ofOthers, away, !NamedQueues.isAtomic(operation));
  }

  private static List<Operation> partsFor(Operation operation, LongPredicate isAway) {
    if (operation.hasTransaction()) {
      return operation.getTransaction().getOperationsList();
    }
    return operation.hasHold()
        ? operation.getHold().getOperationsList()
        : List.of(NamedQueues.only(operation, isAway));
  }

  // ---- the source

  void applySeal(SealQueue seal) {
    long id = seal.getQueueId();
    QueueState queue = state.reach(id);
    MoveRecord known = moves.of(id);
    if (queue == null
        || queue.closed()
        || queue.stream() != null
        || seal.getMove() <= known.getArrivedBy()
        || seal.getMove() == known.getGivenUp()
        || (seal.getOnlyIfEmpty() && queue.messages().count() > 0)
        || state.quarantines().has(id)
        || state.holds().hasAnyOf(id)) {
      listener.onMove(id, Event.NOT_SEALED);
      return;
    }
    queue.lowerDeliveryWatermark(seal.getDeliveredUpTo());
    hide(queue);
    moves.put(
        known.toBuilder()
            .setLeftBy(seal.getMove())
            .setLeftTo(seal.getToShard())
            .setIsSealed(true)
            .setCopiedBelow(seal.getCopiedBelow())
            .setActive(seal.getActive()));
    listener.onMove(id, Event.LEFT);
  }

  private void hide(QueueState queue) {
    state.ledger().add(queue.id(), Item.TO_OTHER_SHARD, queue.messages().count());
    state.hide(queue.id());
  }

  // ---- the target

  Outcome applyPart(MovePart part) {
    long id = part.getQueueId();
    MoveRecord known = moves.of(id);
    boolean isOpen = state.reach(id) != null;
    if (part.getStart() == MovePart.Start.ASKS_IF_OPEN) {
      return isOpen && part.getMove() >= known.getArrivedBy() ? Outcome.ACCEPTED : Outcome.REFUSED;
    }
    if (part.getMove() == known.getArrivedBy()) {
      // An earlier leader of the source has come to the end. Without a seal it has other messages.
      return part.getIsSealed() ? Outcome.ACCEPTED : Outcome.REFUSED;
    }
    if (isOpen && part.getIsSealedEmpty() && part.getMove() > known.getArrivedBy()) {
      moves.put(known.toBuilder().setArrivedBy(part.getMove()));
      listener.onMove(id, Event.ARRIVED);
      return Outcome.ACCEPTED;
    }
    if (isOpen
        || state.quarantines().has(id)
        || part.getMove() <= Math.max(known.getArrivedBy(), known.getLeftBy())
        || part.getMove() < known.getIncoming()
        || !continues(part, known)) {
      return Outcome.REFUSED;
    }
    QueueState copy = Objects.requireNonNull(moves.copy(id));
    for (MovedRange range : part.getRangesList()) {
      if (!MessageRanges.apply(range, copy.messages())) {
        return endAttempt(id);
      }
    }
    if (!part.getRecordPart().isEmpty()) {
      moves.put(moves.of(id).toBuilder().addRecordParts(part.getRecordPart()));
    }
    return part.hasOpen() ? open(copy, part.getMove(), part.getOpen()) : Outcome.ACCEPTED;
  }

  /** Whether there is a copy that a part belongs to. */
  private boolean continues(MovePart part, MoveRecord known) {
    boolean hasCopy = known.getIncoming() == part.getMove();
    if (part.getStart() == MovePart.Start.FRESH) {
      // Also a queue that was sealed here: no later move starts before the earlier one has ended.
      state.dropCopy(part.getQueueId());
      state.createCopy(part.getQueueId());
    } else if (part.getStart() != MovePart.Start.RESUMES || !hasCopy) {
      return hasCopy && known.getAttempt() == part.getAttempt();
    }
    moves.put(
        known.toBuilder()
            .setIsSealed(false)
            .setIncoming(part.getMove())
            .setAttempt(part.getAttempt())
            .clearRecordParts());
    listener.onMove(part.getQueueId(), Event.COPY_BEGUN);
    return true;
  }

  private Outcome endAttempt(long id) {
    moves.put(moves.of(id).toBuilder().clearAttempt().clearRecordParts());
    return Outcome.REFUSED;
  }

  private Outcome open(QueueState copy, long move, OpenQueue open) {
    MoveRecord known = moves.of(copy.id());
    ByteString bytes = ByteString.copyFrom(known.getRecordPartsList());
    if (bytes.size() != open.getRecordBytes()
        || copy.messages().count() != open.getMessages()
        || MessageRanges.digest(copy.messages()) != open.getDigest()) {
      return endAttempt(copy.id());
    }
    QueueRecord record;
    try {
      record = QueueRecord.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return endAttempt(copy.id());
    }
    if (record.getQueueId() != copy.id() || record.getNextPosition() < copy.nextPosition()) {
      return endAttempt(copy.id());
    }
    arrive(record, known.toBuilder().setArrivedBy(move).setActive(open.getActive()));
    return Outcome.ACCEPTED;
  }

  private void arrive(QueueRecord record, MoveRecord.Builder arrived) {
    QueueState queue = state.openCopy(record);
    state.ledger().add(queue.id(), Item.FROM_OTHER_SHARD, queue.messages().count());
    moves.put(withoutCopy(arrived));
    listener.onMove(queue.id(), Event.ARRIVED);
  }

  private static MoveRecord.Builder withoutCopy(MoveRecord.Builder record) {
    return record.clearIsSealed().clearIncoming().clearAttempt().clearRecordParts();
  }

  // ---- the end

  void applySettle(SettleMove settle) {
    long id = settle.getQueueId();
    long move = settle.getMove();
    QueueState queue = state.reach(id);
    MoveRecord known = moves.of(id);
    if (settle.getKind() == SettleMove.Kind.CANCELLED) {
      if (known.getIncoming() == move) {
        dropCancelled(known);
      }
    } else if (move <= known.getArrivedBy() || move < known.getLeftBy()) {
      return; // the leader's catalog was behind
    } else if (settle.getKind() == SettleMove.Kind.GIVEN_UP) {
      if (queue != null) {
        moves.put(known.toBuilder().setGivenUp(move));
      }
    } else if (settle.getKind() == SettleMove.Kind.LEFT && known.getIncoming() <= move) {
      if (queue != null) {
        hide(queue);
      }
      state.dropCopy(id);
      moves.put(withoutCopy(known.toBuilder()).setLeftBy(move).setLeftTo(settle.getToShard()));
      listener.onMove(id, Event.LEFT);
    } else if (settle.getKind() == SettleMove.Kind.ARRIVED) {
      adopt(known.toBuilder().setArrivedBy(move), queue != null);
    }
  }

  private void dropCancelled(MoveRecord known) {
    state.dropCopy(known.getQueueId());
    if (known.getLeftBy() == 0) {
      moves.remove(known.getQueueId());
    } else {
      moves.put(withoutCopy(known.toBuilder()));
    }
  }

  /** What is left of a queue serves again, with all its messages flagged redelivered. */
  private void adopt(MoveRecord.Builder arrived, boolean isOpen) {
    QueueState copy = moves.copy(arrived.getQueueId());
    if (isOpen || copy == null) {
      moves.put(withoutCopy(arrived));
    } else {
      arrive(
          copy.toRecord().toBuilder().setDeliveryWatermark(copy.nextPosition() - 1).build(),
          arrived);
    }
  }
}
