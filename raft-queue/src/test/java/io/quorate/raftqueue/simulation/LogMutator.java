package io.quorate.raftqueue.simulation;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Purge;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.SnapshotRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Changes log entries and snapshots as a defective product would. */
final class LogMutator {

  private final Mutation mutation;
  private final Simulation sim;
  private final Map<String, Long> sequences = new HashMap<>();
  private final Map<String, DeliveredMessages> requestedAcks = new HashMap<>();
  private int chances;
  private @Nullable Purge lastPurge;
  private int entriesSincePurge;

  LogMutator(Mutation mutation, Simulation sim) {
    this.mutation = mutation;
    this.sim = sim;
  }

  /** Notes what a frontend sends to a leader. */
  void sent(Session session, ToShard message) {
    if (mutation == Mutation.ACK_UNCHECKED) {
      for (Operation operation : message.getWork().getOperationsList()) {
        if (operation.hasAck()) {
          requestedAcks.put(name(session, operation.getSequence()), operation.getAck());
        }
      }
    }
  }

  /**
   * A committed entry as all replicas apply it, except the one that proposed it. That one applies
   * what it proposed.
   */
  byte @Nullable [] committed(byte @Nullable [] entry) {
    if (entry == null) {
      return null;
    }
    return switch (mutation) {
      case ENQUEUE_LOST -> change(entry, this::loseEnqueue);
      case ENQUEUES_SWAPPED -> swapEnqueues(entry);
      case ACK_LOST -> change(entry, this::loseAck);
      case ACK_UNCHECKED -> change(entry, this::restoreAck);
      case REQUEUE_LOST -> change(entry, this::ackRequeued);
      case PURGE_SHORT -> changePurges(entry, p -> p.setUpToPosition(p.getUpToPosition() - 3));
      case PURGE_REPEATED -> repeatPurge(entry);
      case PURGE_RESULT_LOST -> changePurges(entry, Purge.Builder::clearRequest);
      case PURGE_TAKES_UNACKED -> changePurges(entry, Purge.Builder::clearExceptPositions);
      case NUMBERS_IGNORED ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasEnqueue()) {
                  operation.getEnqueueBuilder().clearProducer();
                }
              });
      case CANCELS_DUE_MESSAGES ->
          change(
              entry,
              (session, operation) -> {
                if (operation.getEnqueue().getKeys().getCancelledKey() != 0) {
                  operation
                      .getEnqueueBuilder()
                      .getPlacementsBuilderList()
                      .forEach(one -> one.getCancellationBuilder().setAfterMs(0));
                }
              });
      case NEW_LIMIT_TAKEN_AS_OLD ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasSetLimits()) {
                  operation.getSetLimitsBuilder().clearLimits();
                }
              });
      case DEAD_LETTER_LOST ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasDrop()) {
                  operation.getDropBuilder().setDeadLetter(false);
                }
              });
      case DROP_TOO_LONG ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasDrop() && operation.getDrop().getPositionsCount() > 0) {
                  Drop.Builder drop = operation.getDropBuilder();
                  drop.addPositions(drop.getPositions(drop.getPositionsCount() - 1) + 1);
                }
              });
      case REASON_LOST ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasAck()) {
                  operation.getAckBuilder().clearCause();
                }
              });
      case EXPECTED_OFFSET_IGNORED -> change(entry, LogMutator::clearExpectedOffsets);
      case TIMERS_OUTLIVE_POLICY -> change(entry, this::fixEndsOfMessages);
      case KEYS_OUTLIVE_POLICY -> change(entry, LogMutator::fixEndsOfKeys);
      case DEDUP_OFF -> change(entry, this::renumber);
      default ->
          mutation.isOfKeys()
              ? change(entry, (session, operation) -> KeyMutator.change(sim, mutation, operation))
              : entry;
    };
  }

  /** A committed entry as a replica applies it that did not propose it. */
  byte[] atFollower(int node, byte[] entry) {
    return switch (mutation) {
      case ACKS_NOT_REPLICATED ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasAck()) {
                  operation.getAckBuilder().clearPositions();
                }
              });
      case WATERMARK_NOT_REPLICATED ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasDeliveryWatermark()) {
                  operation.getDeliveryWatermarkBuilder().setPosition(0);
                }
              });
      case MARKS_NOT_REPLICATED ->
          change(
              entry,
              (session, operation) -> {
                if (operation.hasDeliveryWatermark()) {
                  operation.getDeliveryWatermarkBuilder().clearMarkedPositions();
                }
              });
      case CLOCK_IN_APPLY ->
          parse(entry).toBuilder().setTimeMs(parse(entry).getTimeMs() + node).build().toByteArray();
      case REPLICA_DIVERGES -> node == 2 ? change(entry, this::loseEnqueue) : entry;
      default -> entry;
    };
  }

  /** Changes a snapshot that a replica has written. */
  void snapshotWritten(Path file) {
    if (mutation != Mutation.SNAPSHOT_INCOMPLETE) {
      return;
    }
    try (InputStream in = new ByteArrayInputStream(Files.readAllBytes(file))) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      SnapshotRecord record;
      while ((record = SnapshotRecord.parseDelimitedFrom(in)) != null) {
        SnapshotRecord.Builder changed = record.toBuilder();
        if (record.hasQueue()) {
          changed.getQueueBuilder().clearDeliveryWatermark();
        }
        changed.build().writeDelimitedTo(out);
      }
      Files.write(file, out.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // ---- changes of operations

  private void loseEnqueue(@Nullable Session session, Operation.Builder operation) {
    if (operation.hasEnqueue() && oneIn(20)) {
      operation.getEnqueueBuilder().clearQueueIds();
    }
  }

  private void loseAck(@Nullable Session session, Operation.Builder operation) {
    if (session != null && operation.hasAck() && oneIn(20)) {
      operation.getAckBuilder().clearPositions();
    }
  }

  /** The ack as its frontend sent it, without the check of the leader. */
  private void restoreAck(@Nullable Session session, Operation.Builder operation) {
    DeliveredMessages requested =
        session == null ? null : requestedAcks.get(name(session, operation.getSequence()));
    if (requested != null) {
      operation.setAck(requested);
    }
  }

  private void ackRequeued(@Nullable Session session, Operation.Builder operation) {
    if (session != null && operation.hasRequeue() && oneIn(5)) {
      operation.setAck(
          DeliveredMessages.newBuilder()
              .setQueueId(operation.getRequeue().getQueueId())
              .addAllPositions(operation.getRequeue().getPositionsList()));
    }
  }

  private void fixEndsOfMessages(@Nullable Session session, Operation.Builder operation) {
    for (int i = 0; i < operation.getEnqueue().getPlacementsCount(); i++) {
      Placement.Builder placement = operation.getEnqueueBuilder().getPlacementsBuilder(i);
      long ttl = sim.queueSettings(operation.getEnqueue().getQueueIds(i)).messageTtl();
      if (placement.getTtlFromMs() != 0 && ttl != QueueSettings.UNLIMITED) {
        placement.setExpiresAtMs(placement.getTtlFromMs() + ttl).clearTtlFromMs();
      }
    }
  }

  private static void fixEndsOfKeys(@Nullable Session session, Operation.Builder operation) {
    if (operation.hasForgetKeys()) {
      operation.getForgetKeysBuilder().clearSettings();
    } else if (operation.hasEnqueue()) {
      operation.getEnqueueBuilder().getPlacementsBuilderList().stream()
          .filter(Placement.Builder::hasKey)
          .forEach(placement -> placement.getKeyBuilder().clearSettings().clearOrigin());
    }
  }

  private static void clearExpectedOffsets(@Nullable Session session, Operation.Builder operation) {
    if (operation.hasTransaction()) {
      operation.getTransactionBuilder().getOperationsBuilderList().stream()
          .filter(Operation.Builder::hasStoreOffset)
          .forEach(part -> part.getStoreOffsetBuilder().clearExpectedOffset());
    }
  }

  /** The next number of the session, whichever the operation has. */
  private void renumber(@Nullable Session session, Operation.Builder operation) {
    if (session != null) {
      operation.setSequence(sequences.merge(name(session, 0), 1L, Long::sum));
    }
  }

  private static byte[] changePurges(byte[] entry, Consumer<Purge.Builder> change) {
    return change(
        entry,
        (session, operation) -> {
          if (operation.hasPurge()) {
            change.accept(operation.getPurgeBuilder());
          }
        });
  }

  private byte[] repeatPurge(byte[] entry) {
    Batch batch = parse(entry);
    for (Run run : batch.getRunsList()) {
      for (Operation operation : run.getOperationsList()) {
        if (operation.hasPurge()) {
          lastPurge = operation.getPurge();
          entriesSincePurge = 0;
        }
      }
    }
    Purge purge = lastPurge;
    if (purge == null || ++entriesSincePurge != 10) {
      return entry;
    }
    Operation again =
        Operation.newBuilder().setPurge(purge.toBuilder().setUpToPosition(1_000_000)).build();
    return batch.toBuilder().addRuns(Run.newBuilder().addOperations(again)).build().toByteArray();
  }

  private static byte[] swapEnqueues(byte[] entry) {
    Enqueue.Builder[] last = new Enqueue.Builder[1];
    return change(
        entry,
        (session, operation) -> {
          if (operation.hasEnqueue()) {
            Enqueue.Builder enqueue = operation.getEnqueueBuilder();
            if (last[0] != null && last[0].getQueueIdsList().equals(enqueue.getQueueIdsList())) {
              Message message = enqueue.getMessage();
              enqueue.setMessage(last[0].getMessage());
              last[0].setMessage(message);
            }
            last[0] = enqueue;
          }
        });
  }

  private static Batch parse(byte[] entry) {
    try {
      return Batch.parseFrom(entry);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private boolean oneIn(int n) {
    return ++chances % n == 0;
  }

  private static String name(Session session, long sequence) {
    return session.getNode() + "/" + session.getIncarnation() + "/" + sequence;
  }

  private static byte[] change(
      byte[] entry, BiConsumer<@Nullable Session, Operation.Builder> change) {
    Batch.Builder batch = parse(entry).toBuilder();
    for (Run.Builder run : batch.getRunsBuilderList()) {
      Session session = run.hasSession() ? run.getSession() : null;
      run.getOperationsBuilderList().forEach(operation -> change.accept(session, operation));
    }
    return batch.build().toByteArray();
  }
}
