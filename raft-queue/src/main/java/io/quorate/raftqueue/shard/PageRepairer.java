package io.quorate.raftqueue.shard;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.MessageStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces chunks whose page cannot be read by the messages of other replicas. Requests them from
 * each replica in turn, and reads the page again in between. It repeats that until the chunk is
 * complete or acknowledged. Event loop only.
 */
final class PageRepairer implements MessageStore.DamageListener {

  private static final Logger LOG = LoggerFactory.getLogger(PageRepairer.class);

  private static final long RETRY_MS = 500;

  /**
   * @param first position that identifies the chunk in its queue
   */
  private record ChunkId(long queueId, long first) {}

  private static final class Repair {
    final Map<Long, Message> found = new HashMap<>();
    List<Long> missing;

    /** Selects the replica that is asked. */
    int turn;

    Repair(List<Long> missing, int turn) {
      this.turn = turn;
      this.missing = missing;
    }
  }

  private final int shard;
  private final EventLoop loop;
  private final ReplicaServices services;
  private final MessageStore store;
  private final Runnable onDamage;
  private final Map<ChunkId, Repair> repairs = new HashMap<>();
  private boolean stopped;

  /** Where a new repair begins, so that not each chunk of a file waits for a node that is down. */
  private int firstTurn;

  /**
   * @param onDamage runs for each page that cannot be read
   */
  PageRepairer(
      int shard, EventLoop loop, ReplicaServices services, MessageStore store, Runnable onDamage) {
    this.shard = shard;
    this.loop = loop;
    this.services = services;
    this.store = store;
    this.onDamage = onDamage;
    store.setDamageListener(this);
  }

  /** Number of chunks that wait for their repair. */
  int pendingRepairs() {
    return repairs.size();
  }

  /** The store is no longer in use. */
  void stop() {
    stopped = true;
    repairs.clear();
  }

  @Override
  public void onDamage(long queueId, long first, List<Long> positions, String failure) {
    ChunkId chunk = new ChunkId(queueId, first);
    if (stopped || repairs.containsKey(chunk)) {
      return;
    }
    LOG.error(
        "shard {}: cannot read {} messages of queue {} from position {}: {}; fetching them from"
            + " another replica",
        shard,
        positions.size(),
        queueId,
        first,
        failure);
    Repair repair = new Repair(positions, firstTurn);
    repairs.put(chunk, repair);
    onDamage.run();
    fetch(chunk, repair);
  }

  private void fetch(ChunkId chunk, Repair repair) {
    services
        .fetchMessages(shard, chunk.queueId(), repair.missing, repair.turn)
        .whenComplete((messages, failure) -> loop.execute(() -> onReply(chunk, repair, messages)));
  }

  private void onReply(ChunkId chunk, Repair repair, @Nullable Map<Long, Message> messages) {
    if (repairs.get(chunk) != repair) {
      return;
    }
    boolean any = messages != null && !messages.isEmpty();
    if (messages != null) {
      repair.found.putAll(messages);
    }
    if (finish(chunk, repair)) {
      return;
    }
    if (any) {
      fetch(chunk, repair); // the remaining messages
    } else {
      firstTurn = ++repair.turn;
      continueLater(chunk, repair, () -> readAgain(chunk, repair));
    }
  }

  /** False if messages are missing. */
  private boolean finish(ChunkId chunk, Repair repair) {
    repair.missing = store.repair(chunk.queueId(), chunk.first(), repair.found);
    if (!repair.missing.isEmpty()) {
      return false;
    }
    repairs.remove(chunk);
    LOG.info(
        "shard {}: repaired the messages of queue {} from position {}",
        shard,
        chunk.queueId(),
        chunk.first());
    return true;
  }

  private void readAgain(ChunkId chunk, Repair repair) {
    store.retryDamaged(chunk.queueId(), chunk.first());
    continueLater(chunk, repair, () -> fetch(chunk, repair));
  }

  private void continueLater(ChunkId chunk, Repair repair, Runnable step) {
    loop.schedule(
        () -> {
          if (repairs.get(chunk) == repair && !finish(chunk, repair)) {
            step.run();
          }
        },
        RETRY_MS);
  }
}
