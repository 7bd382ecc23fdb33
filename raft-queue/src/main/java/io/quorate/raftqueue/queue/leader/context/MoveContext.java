package io.quorate.raftqueue.queue.leader.context;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueuePlaces;

/** What a leader needs of its node to move queues. Thread-safe. */
public interface MoveContext {

  /** This node's copy of the catalog. */
  QueuePlaces places();

  /** Changes the catalog, later. The caller repeats it until the catalog shows the change. */
  void request(CatalogChange.Move change);

  /** How fast a leader may copy to a shard; 0 while that has no room. */
  long bytesPerSecond(int target);

  /** From the commit to the seal. Nobody can cancel the move meanwhile, and backups wait. */
  default long sealTimeoutMs() {
    return 5_000;
  }

  /** Of a part: operations of clients wait behind two of them at most. */
  default int partBytes() {
    return 256 << 10;
  }
}
