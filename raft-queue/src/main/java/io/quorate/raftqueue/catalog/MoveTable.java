package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.CatalogOperation;
import io.quorate.log.v1.StoredMove;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.CancelMove;
import io.quorate.raftqueue.api.catalog.CatalogChange.CommitMove;
import io.quorate.raftqueue.api.catalog.CatalogChange.FinishMove;
import io.quorate.raftqueue.api.catalog.CatalogChange.MoveQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.RestartMove;
import io.quorate.raftqueue.api.catalog.CatalogChange.ResumeMove;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueuePlace;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.catalog.routing.QueueDestination;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The moves of queues.
 *
 * <pre>
 *   none --MoveQueue--> copying --CommitMove--> committed --FinishMove--> none, in the target
 *                          '--CancelMove--> none   '--RestartMove--> copying
 * </pre>
 *
 * The deletion of the queue ends a move in any state.
 */
final class MoveTable {

  private static final String RESUMED = "it had begun before the loss of a majority";

  private final Map<Long, QueueMove> underWay = new TreeMap<>();

  /** The last finished move of each queue that has had one. */
  private final Map<Long, Long> placedBy = new TreeMap<>();

  /** Those of {@link #placedBy} that an operator has ever moved, from level 3 on. */
  private final Set<Long> movedByOperator = new TreeSet<>();

  // No part of the replicated state.
  private final Set<Long> changed = new TreeSet<>();

  CommandResult apply(CatalogChange.Move change, Verdict verdict, CatalogState state) {
    CommandResult.Refused refused = verdict.refusal();
    if (refused != null) {
      return refused;
    }
    long index = state.appliedIndex();
    QueueDestination destination = state.queues().get(change.id());
    if (destination == null) {
      return change instanceof MoveQueue
          ? Refusals.precondition("the queue has been deleted")
          : CommandResult.DONE;
    }
    QueueDefinition queue = destination.definition();
    QueueMove known = underWay.get(change.id());
    if (change instanceof MoveQueue start) {
      String obstacle = QueueMove.bridgeObstacle(queue, state.queues().transitQueuesOf(queue));
      return obstacle == null
          ? start(start, queue, index, state.membership())
          : refuse(queue, "cannot move: " + obstacle);
    } else if (change instanceof CancelMove && known != null) {
      if (known.isCommitted()) {
        return refuse(
            queue, "has been copied to shard %d: it is too late to cancel".formatted(known.to()));
      }
      underWay.remove(change.id());
    } else if (change instanceof CommitMove commit
        && known != null
        && known.number() == commit.number()) {
      underWay.put(
          change.id(),
          new QueueMove(
              change.id(),
              known.number(),
              known.from(),
              known.to(),
              true,
              known.reason(),
              known.isByOperator()));
    } else if (change instanceof RestartMove restart
        && known != null
        && known.number() == restart.number()) {
      long number = Math.max(index, known.number() + 1);
      underWay.put(
          change.id(),
          new QueueMove(
              change.id(),
              number,
              known.from(),
              known.to(),
              false,
              known.reason(),
              known.isByOperator()));
    } else if (change instanceof ResumeMove resume
        && resume.number() > placedBy(change.id())
        && (known == null || known.number() != resume.number() || !known.isCommitted())) {
      int from = queue.ref().shard();
      underWay.put(
          change.id(),
          new QueueMove(change.id(), resume.number(), from, resume.shard(), true, RESUMED));
    } else if (change instanceof FinishMove finish && finish.number() > placedBy(change.id())) {
      // Also without a record: a catalog that has lost its majority may have forgotten the move.
      underWay.remove(change.id());
      placedBy.put(change.id(), finish.number());
      noteOperator(known);
      state.requireVhost(queue.vhost()).relocate(destination, queue.withShard(finish.shard()));
      state.queues().onRelocated(destination, queue);
      state.changes().addRedefinedQueue(destination.definition());
    }
    changed.add(change.id());
    return CommandResult.DONE;
  }

  private void noteOperator(@Nullable QueueMove finished) {
    if (finished != null && finished.isByOperator()) {
      movedByOperator.add(finished.queueId());
    }
  }

  boolean wasMovedByOperator(long id) {
    return movedByOperator.contains(id);
  }

  private CommandResult start(
      MoveQueue start, QueueDefinition queue, long index, Membership membership) {
    QueueMove known = underWay.get(start.id());
    if (known != null) {
      return known.to() == start.shard()
          ? CommandResult.DONE
          : refuse(queue, "is moving to shard %d already".formatted(known.to()));
    }
    if (start.shard() == queue.ref().shard()) {
      return CommandResult.DONE; // A repeated request may have seen the move still under way.
    }
    if (!membership.shards().containsKey(start.shard())) {
      return refuse(
          queue,
          "cannot move: expected one of the shards %s, got %d"
              .formatted(membership.shards().keySet(), start.shard()));
    }
    if (underWay.size() >= QueueMove.MAX_UNDER_WAY) {
      return refuse(queue, "cannot move now: %d queues are moving".formatted(underWay.size()));
    }
    long number = Math.max(index, placedBy(start.id()) + 1);
    // Below level 3 replicas did not read the field, and all must have the same state.
    boolean isByOperator = start.isByOperator() && membership.level() >= Release.LEVEL_3;
    underWay.put(
        start.id(),
        new QueueMove(
            start.id(),
            number,
            queue.ref().shard(),
            start.shard(),
            false,
            start.reason(),
            isByOperator));
    changed.add(start.id());
    return CommandResult.DONE;
  }

  /**
   * A queue gets a transit queue, and has to stay beside it: its move is cancelled.
   *
   * @return the refusal if it is too late for that. A bridge tries again after this one, whereas it
   *     would do without a transit queue after PRECONDITION_FAILED
   */
  @Nullable CommandResult pin(QueueDefinition source) {
    long id = source.ref().id();
    QueueMove move = underWay.get(id);
    if (move != null && move.isCommitted()) {
      return new CommandResult.Refused(
          RefusedException.Reason.RESOURCE_LOCKED,
          "%s is moving to shard %d; try again"
              .formatted(Refusals.queue(source.vhost(), source.name()), move.to()));
    }
    if (underWay.remove(id) != null) {
      changed.add(id);
    }
    return null;
  }

  private static CommandResult refuse(QueueDefinition queue, String text) {
    return Refusals.precondition(Refusals.queue(queue.vhost(), queue.name()) + " " + text);
  }

  void onQueueDeleted(long id) {
    movedByOperator.remove(id);
    boolean wasMoving = underWay.remove(id) != null;
    if (placedBy.remove(id) != null || wasMoving) {
      changed.add(id);
    }
  }

  /** The queues whose place or move has changed since the last call. */
  List<Long> takeChanged() {
    List<Long> taken = List.copyOf(changed);
    changed.clear();
    return taken;
  }

  private long placedBy(long id) {
    return placedBy.getOrDefault(id, 0L);
  }

  QueuePlace place(QueueDefinition queue, long index) {
    long id = queue.ref().id();
    return new QueuePlace(queue.ref().shard(), placedBy(id), underWay.get(id), index);
  }

  List<QueueMove> underWay() {
    return List.copyOf(underWay.values());
  }

  List<Long> queueIds() {
    Set<Long> ids = new TreeSet<>(placedBy.keySet());
    ids.addAll(underWay.keySet());
    return List.copyOf(ids);
  }

  // ---- formats

  List<StoredMove> capture() {
    List<StoredMove> records = new ArrayList<>();
    for (long id : queueIds()) {
      StoredMove.Builder record =
          StoredMove.newBuilder()
              .setQueueId(id)
              .setPlacedBy(placedBy(id))
              .setWasMovedByOperator(wasMovedByOperator(id));
      QueueMove move = underWay.get(id);
      if (move != null) {
        record
            .setNumber(move.number())
            .setFromShard(move.from())
            .setToShard(move.to())
            .setIsCommitted(move.isCommitted())
            .setReason(move.reason())
            .setIsByOperator(move.isByOperator());
      }
      records.add(record.build());
    }
    return records;
  }

  void restore(List<StoredMove> records) {
    for (StoredMove record : records) {
      if (record.getPlacedBy() != 0) {
        placedBy.put(record.getQueueId(), record.getPlacedBy());
      }
      if (record.getWasMovedByOperator()) {
        movedByOperator.add(record.getQueueId());
      }
      if (record.getNumber() != 0) {
        underWay.put(
            record.getQueueId(),
            new QueueMove(
                record.getQueueId(),
                record.getNumber(),
                record.getFromShard(),
                record.getToShard(),
                record.getIsCommitted(),
                record.getReason(),
                record.getIsByOperator()));
      }
    }
  }

  static void encode(CatalogChange.Move change, CatalogOperation.Builder operation) {
    StoredMove.Builder move = StoredMove.newBuilder().setQueueId(change.id());
    if (change instanceof MoveQueue start) {
      operation.setMoveQueue(
          move.setToShard(start.shard())
              .setReason(start.reason())
              .setIsByOperator(start.isByOperator()));
    } else if (change instanceof CommitMove commit) {
      operation.setCommitMove(move.setNumber(commit.number()));
    } else if (change instanceof RestartMove restart) {
      operation.setRestartMove(move.setNumber(restart.number()));
    } else if (change instanceof ResumeMove resume) {
      operation.setResumeMove(move.setNumber(resume.number()).setToShard(resume.shard()));
    } else if (change instanceof FinishMove finish) {
      operation.setFinishMove(move.setNumber(finish.number()).setToShard(finish.shard()));
    } else {
      operation.setCancelMove(move);
    }
  }

  static CatalogChange decode(CatalogOperation operation) {
    if (operation.hasMoveQueue()) {
      StoredMove move = operation.getMoveQueue();
      return new MoveQueue(
          move.getQueueId(), move.getToShard(), move.getReason(), move.getIsByOperator());
    } else if (operation.hasCommitMove()) {
      StoredMove move = operation.getCommitMove();
      return new CommitMove(move.getQueueId(), move.getNumber());
    } else if (operation.hasRestartMove()) {
      StoredMove move = operation.getRestartMove();
      return new RestartMove(move.getQueueId(), move.getNumber());
    } else if (operation.hasResumeMove()) {
      StoredMove move = operation.getResumeMove();
      return new ResumeMove(move.getQueueId(), move.getNumber(), move.getToShard());
    } else if (operation.hasFinishMove()) {
      StoredMove move = operation.getFinishMove();
      return new FinishMove(move.getQueueId(), move.getNumber(), move.getToShard());
    }
    return new CancelMove(operation.getCancelMove().getQueueId());
  }
}
