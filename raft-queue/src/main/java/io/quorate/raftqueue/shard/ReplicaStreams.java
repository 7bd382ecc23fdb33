package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.stream.Segments;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The records of a replica's streams. They are outside its state, and outlive a restore. */
@FunctionalInterface
public interface ReplicaStreams {
  /** For a shard without streams. */
  ReplicaStreams NONE = () -> Segments.NONE;

  /** A replica's state, and the last entry in it. For the event loop. */
  record Applied(ShardState state, long index) {}

  Segments segments();

  /** Blocks the thread that brings entries while the disk is behind. */
  default void awaitRoom() {}

  /** Blocks until all that was appended before is on disk. Not on the event loop. */
  default void force() throws IOException {}

  /** A snapshot has replaced the state. On the event loop. */
  default void onRestored(ShardState state) {}

  /** On the event loop, after each burst. */
  default void endBurst() {}

  /** See {@link io.quorate.raftqueue.raft.ReplicatedState#beginPrelude}. */
  default @Nullable SnapshotPrelude beginPrelude(int follower) {
    return null;
  }
}
