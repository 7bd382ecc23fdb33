package io.quorate.raftqueue.raft;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Where a follower puts a leader's snapshot together from its own files and fetched ones. Nothing
 * in it counts for Raft until the leader has the snapshot installed. Thread-safe; calls block.
 */
public interface CopySpace {
  /**
   * Returns a directory that outlasts a restart, but not a recovery that gives up committed
   * entries. The caller creates it.
   */
  Path lasting();

  /** Withdraws the offer, and deletes the directory that it returns. A start does that too. */
  Path clearTemporary() throws IOException;

  /**
   * Takes a snapshot over, for the leader's request to install the one with this last entry.
   *
   * @param attachments a directory whose files are forced to disk
   */
  void offer(Path file, Path attachments, long term, long index) throws IOException;
}
