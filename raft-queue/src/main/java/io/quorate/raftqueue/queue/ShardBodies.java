package io.quorate.raftqueue.queue;

import io.quorate.log.v1.BodyChange;
import io.quorate.log.v1.BodyRecord;
import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.Session;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.digest.Digest;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The large bodies that a shard stores. The parts of each are the messages of a hidden queue, so
 * they are paged, verified, copied and repaired as all messages are.
 *
 * <p>Invariant: only the collector frees a complete body. A hold or a last part that comes after
 * the collector has looked makes the collector's order void.
 */
public final class ShardBodies {
  /** Ids of bodies are also those of their hidden queues: above all queues, and below the trash. */
  private static final long FIRST_ID = 1L << 61;

  /** A body with its parts, whose positions are their numbers. */
  public record Body(BodyRecord record, QueueMessages parts) {
    /** For a snapshot, without the parts. */
    public QueueRecord toRecord() {
      return QueueRecord.newBuilder()
          .setQueueId(record.getId())
          .setNextPosition(parts.nextPosition())
          .setBody(record)
          .build();
    }

    boolean isComplete() {
      return record.getReceivedBytes() == record.getBytes();
    }
  }

  private final MessageStore store;
  private final Erasures erasures;
  private final Map<Long, Body> bodies = new HashMap<>();
  private final Map<String, Long> arrivingBytes = new HashMap<>();
  private long parts;

  ShardBodies(MessageStore store, Erasures erasures) {
    this.erasures = erasures;
    this.store = store;
  }

  /** Makes the id of a body from a random number. */
  public static long idOf(long random) {
    return FIRST_ID | (random & (FIRST_ID - 1));
  }

  public static boolean isBody(long queueId) {
    return queueId == idOf(queueId);
  }

  public @Nullable Body get(long id) {
    return bodies.get(id);
  }

  public Collection<Body> all() {
    return Collections.unmodifiableCollection(bodies.values());
  }

  /** By virtual host, the announced bytes of the bodies that their publishers still hold. */
  public Map<String, Long> arrivingBytes() {
    return arrivingBytes;
  }

  /** How many messages of the store are parts. */
  long parts() {
    return parts;
  }

  /**
   * @param sender the session of the operation
   * @return false if it is refused
   */
  boolean apply(BodyChange change, Session sender, long timeMs) {
    Body body = bodies.get(change.getId());
    if (body == null) {
      return change.hasBegin()
          ? begin(change.getId(), change.getBegin(), sender, timeMs)
          : !change.hasPart() && !change.hasHold();
    }
    return switch (change.getKindCase()) {
      case BEGIN -> false;
      case PART -> append(body, change.getPart());
      case HOLD -> hold(body, sender);
      case RELEASE -> {
        release(body, sender);
        yield true;
      }
      case FREE_IF_HOLDS -> {
        if (body.record().getHolds() == change.getFreeIfHolds()) {
          if (change.getIsErased()) {
            erasures.addRange(change.getId(), 1, body.parts().nextPosition(), timeMs);
          }
          free(body);
        }
        yield true;
      }
      case KIND_NOT_SET -> true;
    };
  }

  private boolean begin(long id, BodyChange.Begin begin, Session sender, long timeMs) {
    if (!isBody(id) || begin.getBytes() <= 0) {
      return false;
    }
    BodyRecord.Builder record =
        BodyRecord.newBuilder().setId(id).setBytes(begin.getBytes()).setVhost(begin.getVhost());
    put(record.addHolders(holder(sender)).setHolds(1).setBegunMs(timeMs), store.createParts(id, 1));
    return true;
  }

  private boolean append(Body body, BodyChange.Part part) {
    int received = body.record().getReceivedBytes();
    int size = part.getData().size();
    if (part.getOffset() != received || size == 0 || size > body.record().getBytes() - received) {
      return false;
    }
    body.parts()
        .append(MessageStore.content(Message.newBuilder().setBody(part.getData()).build(), 1));
    parts++;
    BodyRecord.Builder record = body.record().toBuilder().setReceivedBytes(received + size);
    boolean isLast = record.getReceivedBytes() == record.getBytes();
    put(isLast ? record.setHolds(record.getHolds() + 1) : record, body.parts());
    return true;
  }

  private boolean hold(Body body, Session sender) {
    if (!body.isComplete()) {
      return false;
    }
    // Each restart of a reader's node would otherwise leave a holder behind.
    List<BodyRecord.Holder> others =
        body.record().getHoldersList().stream()
            .filter(one -> one.getNode() != sender.getNode() || one.equals(holder(sender)))
            .toList();
    BodyRecord.Builder record = body.record().toBuilder().clearHolders().addAllHolders(others);
    put(record.addHolders(holder(sender)).setHolds(record.getHolds() + 1), body.parts());
    return true;
  }

  private void release(Body body, Session sender) {
    int index = body.record().getHoldersList().indexOf(holder(sender));
    if (index >= 0 && body.isComplete()) {
      put(body.record().toBuilder().removeHolders(index).clearVhost(), body.parts());
    } else if (index >= 0) {
      free(body);
    }
  }

  private static BodyRecord.Holder holder(Session session) {
    return BodyRecord.Holder.newBuilder()
        .setNode(session.getNode())
        .setIncarnation(session.getIncarnation())
        .build();
  }

  private void free(Body body) {
    bodies.remove(body.record().getId());
    count(body.record(), -1);
    parts -= body.parts().count();
    store.deleteQueue(body.parts());
  }

  private void put(BodyRecord.Builder changed, QueueMessages messages) {
    BodyRecord record = changed.build();
    Body former = bodies.put(record.getId(), new Body(record, messages));
    count(record, 1);
    if (former != null) {
      count(former.record(), -1);
    }
  }

  private void count(BodyRecord record, int sign) {
    store
        .digest()
        .add(sign * Digest.value(record.getId(), 0, 0, Arrays.hashCode(record.toByteArray())));
    if (record.hasVhost()) {
      arrivingBytes.merge(
          record.getVhost(),
          (long) sign * record.getBytes(),
          (sum, more) -> sum + more == 0 ? null : sum + more);
    }
  }

  /** The parts follow in the snapshot. */
  public void restore(QueueRecord record) {
    parts += record.getNextPosition() - 1;
    put(
        record.getBody().toBuilder(),
        store.createParts(record.getQueueId(), record.getNextPosition()));
  }
}
