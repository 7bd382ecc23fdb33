package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.stream.StreamState;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.stream.Collectors;

/**
 * About how many bytes the queues and streams of a replica take on disk.
 *
 * @param queues how many queues the replica has
 * @param bytes the size of all of them
 * @param retentionBytes by how much streams at their limits shrink and grow again
 * @param largest the sizes of the largest queues, by id
 * @param unlistedBytes the size that no other queue exceeds
 */
public record QueueSizes(
    int queues, long bytes, long retentionBytes, Map<Long, Long> largest, long unlistedBytes) {

  public static final QueueSizes EMPTY = new QueueSizes(0, 0, 0, Map.of(), 0);

  private static final int MAX_LISTED = 256;

  static QueueSizes of(ShardState state) {
    PriorityQueue<Map.Entry<Long, Long>> largest =
        new PriorityQueue<>(Map.Entry.comparingByValue());
    long total = 0;
    long retention = 0;
    long unlisted = 0;
    for (QueueState queue : state.queues()) {
      StreamState stream = queue.stream();
      long bytes = stream == null ? queue.messages().diskBytes() : stream.bytes();
      total += bytes;
      if (stream != null && stream.firstOffset() > 0) {
        retention += Math.min(bytes / 4, 2 * stream.segmentBytes());
      }
      if (bytes > unlisted && !Outbox.isOutbox(queue.id())) {
        largest.add(Map.entry(queue.id(), bytes));
        if (largest.size() > MAX_LISTED) {
          unlisted = largest.remove().getValue();
        }
      }
    }
    return new QueueSizes(
        state.queues().size(),
        total,
        retention,
        largest.stream()
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue)),
        unlisted);
  }
}
