package io.quorate.raftqueue.queue.storage;

import java.util.Map;

/**
 * Verifies the pages of all queues in rounds. So a damaged page is repaired while another replica
 * still has its messages. For one thread.
 */
final class PageScrubber {

  /** Chunks that one call visits at most, paged or not. */
  private static final int MAX_CHUNKS = 4_096;

  private final ChunkLoader loader;

  /** Ids of the queues in this round. */
  private long[] round = {};

  /** Index in {@link #round} of the next queue. */
  private int next;

  private long queueId = -1;

  /** First position of the last chunk visited. */
  private long first = -1;

  PageScrubber(ChunkLoader loader) {
    this.loader = loader;
  }

  /** As {@link MessageStore#scrub}. */
  long scrub(Map<Long, QueueMessages> queues, long bytes) {
    long verified = 0;
    QueueMessages queue = queues.get(queueId);
    for (int chunks = 0; chunks < MAX_CHUNKS && verified < bytes; chunks++) {
      Chunk chunk = queue == null ? null : queue.index().after(first);
      if (queue != null && chunk != null) {
        first = chunk.first;
        verified += loader.verify(queue, chunk);
        continue;
      }
      first = -1;
      queueId = next < round.length ? round[next++] : -1;
      queue = queues.get(queueId);
      if (queueId < 0) {
        beginRound(queues);
        break;
      }
    }
    return verified;
  }

  private void beginRound(Map<Long, QueueMessages> queues) {
    round = queues.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
    next = 0;
  }
}
