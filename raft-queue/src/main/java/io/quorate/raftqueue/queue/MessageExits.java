package io.quorate.raftqueue.queue;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Purge;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.SparedPositions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes messages out of their queues while an entry is applied, and does with each what its {@link
 * Exit} says. {@link #end} has to follow each operation.
 */
final class MessageExits {

  private final ShardState state;
  private final ApplyListener listener;
  private final long timeMs;

  /** Takes the messages of the present operation, as long as they have one cause. */
  private ShardTrash.@Nullable Intake intake;

  private Disposal.@Nullable Cause intakeCause;

  MessageExits(ShardState state, ApplyListener listener, long timeMs) {
    this.state = state;
    this.listener = listener;
    this.timeMs = timeMs;
  }

  /** Removes a message; false if it is gone. */
  boolean remove(QueueState queue, long position, Exit exit) {
    return remove(queue, position, exit, DeliveredMessages.getDefaultInstance());
  }

  /**
   * @param ack names the operator, if one deletes the message
   */
  boolean remove(QueueState queue, long position, Exit exit, DeliveredMessages ack) {
    if (queue.isDeadLetter(position)) {
      listener.of(queue).onLetterLeaving(queue, position);
    }
    state.records().onRemoving(queue, position, exit.item(), false);
    ShardTrash.Intake trash =
        exit.cause() != null && queue.messages().has(position)
            ? intakeFor(queue, exit, position, ack)
            : null;
    if (trash != null) {
      trash.take(queue.messages(), position);
      state.records().onTrashed(0, queue.id(), position, trash.entry());
    }
    state.keyedMessages().onRemoving(queue, position);
    boolean removed = queue.messages().remove(position);
    queue.annotations().remove(position);
    queue.releaseKey(position);
    state.ledger().add(queue.id(), exit.item(), removed ? 1 : 0);
    return removed;
  }

  /** A queue confirms a message, and does not store it. */
  void turnAway(
      QueueState queue,
      Enqueue enqueue,
      MessageStore.Content content,
      Placement placement,
      Exit exit) {
    state.ledger().add(queue.id(), exit.item(), 1);
    ShardTrash.Intake trash =
        intakeFor(queue, exit, queue.nextPosition(), DeliveredMessages.getDefaultInstance());
    if (trash != null) {
      trash.add(content, placement, enqueue.getKeys().getDelayKey());
      state.records().onTrashed(enqueue.getMessage().getMark(), queue.id(), 0, trash.entry());
    }
    if (exit == Exit.DUPLICATE_KEY) {
      // It uses up a position, as where the queue is set aside: closing a queue depends on them.
      queue.messages().remove(queue.append(content, timeMs));
    }
    end(queue);
  }

  /** Removes all messages up to the position of a purge except some, and returns their number. */
  long purge(QueueState queue, Purge purge, SparedPositions spared) {
    state.records().onPurging(queue, purge, spared);
    if (purge.hasLabel() && queue.stream() == null) {
      state.trash().addPurged(purge.getLabel(), queue, purge.getUpToPosition(), spared);
    }
    long purged = queue.messages().purge(purge.getUpToPosition(), spared, purge.getKeepsLetters());
    queue.annotations().removeIf(position -> !queue.messages().has(position));
    queue.releasePurgedKeys();
    state.keyedMessages().recount(queue);
    state.ledger().add(queue.id(), Exit.PURGED.item(), purged);
    end(queue);
    return purged;
  }

  void end(QueueState queue) {
    endIntake();
    queue.messages().endRemoval();
  }

  private void endIntake() {
    if (intake != null) {
      intake.end();
      intake = null;
    }
  }

  /** Null unless the trash takes the message. */
  private ShardTrash.@Nullable Intake intakeFor(
      QueueState queue, Exit exit, long position, DeliveredMessages ack) {
    Disposal.Cause cause = exit.cause();
    if (cause == null || queue.trashLabel().isEmpty()) {
      return null;
    }
    boolean isByLimit = cause == Disposal.Cause.NEW_LIMIT;
    if (intake == null || cause != intakeCause) {
      endIntake();
      TrashLabel.Builder label =
          labelOf(queue)
              .setDisposal(ack.getDisposal().toBuilder().setCause(cause))
              .setTimeMs(ack.getDisposalMs());
      if (isByLimit) {
        label.setLimits(LimitCodec.encode(Objects.requireNonNull(queue.limits().present())));
      }
      intake = state.trash().intake(label.build(), timeMs);
      intakeCause = cause;
    }
    if (isByLimit) {
      intake.noteNewLimits(removingLimits(queue, exit, position));
    }
    return intake;
  }

  /** A limit that is new for a message, but has not removed it, must not hinder its restore. */
  private static DropLimits removingLimits(QueueState queue, Exit exit, long position) {
    DropLimits lowered = queue.limits().newFor(position);
    return exit == Exit.EXPIRED_BY_NEW_LIMIT
        ? lowered.onlyTtl()
        : lowered.exceededBy(queue.messages().count(), queue.messages().bodyBytes(), 0);
  }

  static TrashLabel.Builder labelOf(QueueState queue) {
    try {
      return TrashLabel.newBuilder().mergeFrom(queue.trashLabel());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("queue " + queue.id() + " has an invalid label", e);
    }
  }
}
