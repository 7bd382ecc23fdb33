package io.quorate.raftqueue.cluster.trash;

import io.quorate.link.v1.TrashRoomReport;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.trash.Trash;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The latest {@link TrashRoom} of each node. Pings carry them, because an entry stays only if it
 * fits on every node that has its shard. Thread-safe.
 */
final class RoomReports {

  /** A node that is down removes no entry. */
  private static final long LIFE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private record Known(TrashRoomReport report, long expiryNanos) {}

  private final Map<Integer, Known> known = new ConcurrentSkipListMap<>();

  /**
   * The room for new entries. {@link Eviction} never lets them push out one that is being restored.
   *
   * @param entries those that the node has
   */
  static TrashRoomReport describe(
      TrashRoom room, Collection<Integer> shards, List<TrashSummary> entries) {
    List<TrashSummary> restoring = entries.stream().filter(Part::isRestoring).toList();
    long diskTaken = restoring.stream().mapToLong(TrashSummary::getDiskBytes).sum();
    long heapTaken = restoring.stream().mapToLong(TrashSummary::getHeapBytes).sum();
    return TrashRoomReport.newBuilder()
        .addAllShards(shards)
        .setDisk(describe(room.disk(), diskTaken))
        .setHeap(describe(room.heap(), heapTaken))
        .build();
  }

  private static TrashRoomReport.Limit.Builder describe(TrashRoom.Limit limit, long taken) {
    long left = Math.max(0, limit.bytes() - taken);
    return TrashRoomReport.Limit.newBuilder().setBytes(left).setReason(limit.reason());
  }

  void put(int node, TrashRoomReport report) {
    known.put(node, new Known(report, System.nanoTime() + LIFE_NANOS));
  }

  @Nullable TrashRoomReport find(int node) {
    Known last = known.get(node);
    return last == null || System.nanoTime() - last.expiryNanos() > 0 ? null : last.report();
  }

  /** See {@link Trash#whyNoRoom}. */
  @Nullable String whyNoRoom(List<Trash.Size> sizes) {
    for (int node : known.keySet()) {
      TrashRoomReport room = find(node);
      if (room == null) {
        continue;
      }
      List<Trash.Size> own =
          sizes.stream().filter(size -> room.getShardsList().contains(size.shard())).toList();
      if (own.stream().mapToLong(Trash.Size::diskBytes).sum() > room.getDisk().getBytes()) {
        return room.getDisk().getReason();
      } else if (own.stream().mapToLong(Trash.Size::heapBytes).sum() > room.getHeap().getBytes()) {
        return room.getHeap().getReason();
      }
    }
    return null;
  }
}
