package io.quorate.raftqueue.raft;

import java.util.concurrent.CompletableFuture;

/**
 * The copy of the files that a snapshot lists and does not contain, to one follower. The follower
 * must have them first: the snapshot makes it drop its log, which may be one of the last two copies
 * of their content.
 */
public interface SnapshotPrelude {
  /**
   * @param isDone whether the follower has forced all files to disk
   */
  record Progress(boolean isDone, long copiedBytes, long totalBytes) {}

  /**
   * Lets the follower copy for a moment; one call at a time. After a failure the leader begins
   * another prelude. Does not block.
   *
   * @param isUrgent lifts the limit of the rate
   */
  CompletableFuture<Progress> advance(boolean isUrgent);

  /** Whether the follower ends up with the snapshot itself, in its {@link CopySpace}. */
  default boolean bringsSnapshot() {
    return false;
  }
}
