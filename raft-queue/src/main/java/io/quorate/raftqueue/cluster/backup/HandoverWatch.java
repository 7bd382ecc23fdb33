package io.quorate.raftqueue.cluster.backup;

import io.quorate.raftqueue.api.QueuePlaces;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the snapshots of a backup that a move has made unusable. Below level 3, each group has its
 * own moment in a backup, so a queue that changes its shard meanwhile could be in none of them, or
 * in two.
 *
 * <p>A snapshot is good if no move from or to its shard was committed or finished between it and
 * the snapshot of the catalog. A move that only copies does no harm: it begins again after a
 * restore.
 */
public final class HandoverWatch {

  private final QueuePlaces places;
  private final Map<Integer, Long> marks = new HashMap<>();

  public HandoverWatch(QueuePlaces places) {
    this.places = places;
  }

  public void beforeSnapshot(int shard) {
    marks.put(shard, places.handoverMark(shard));
  }

  /**
   * The shards that need another snapshot. This node's catalog must be at least as new as its
   * snapshot.
   *
   * @param shards also those that were founded since the backup began
   */
  public List<Integer> disturbed(Collection<Integer> shards) {
    return shards.stream()
        .filter(
            shard -> {
              long mark = places.handoverMark(shard);
              return mark == QueuePlaces.HANDING_OVER || mark != marks.getOrDefault(shard, 0L);
            })
        .toList();
  }
}
