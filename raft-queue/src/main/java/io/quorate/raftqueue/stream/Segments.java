package io.quorate.raftqueue.stream;

import io.quorate.raftqueue.api.stream.Block;

/**
 * The segment files of a shard's streams, as apply sees them. A segment is named by its stream and
 * its first offset. The thread that owns the state calls it, and must not wait for the disk.
 *
 * <p>A replay of the log repeats the calls: it writes the same bytes to the same places, also in
 * files that were deleted since, and deletes files that are gone.
 */
public interface Segments {

  /** Keeps nothing: for states that nobody reads streams from. */
  Segments NONE =
      new Segments() {
        @Override
        public void append(long streamId, long segment, long position, Block block) {}

        @Override
        public void delete(long streamId, long segment) {}

        @Override
        public void copyRest(long streamId, Segment whole, Segment rest) {}

        @Override
        public void deleteStream(long streamId) {}
      };

  /**
   * Writes a block. It must be forced to disk before a snapshot that was captured later counts.
   *
   * @param position in the file, in bytes; 0 begins the segment
   */
  void append(long streamId, long segment, long position, Block block);

  /** Neither the stream nor the trash needs a segment any more. */
  void delete(long streamId, long segment);

  /**
   * Makes a new segment of the last blocks of another. The log may not have them any more, so they
   * must be on disk before a later call deletes the whole.
   */
  void copyRest(long streamId, Segment whole, Segment rest);

  void deleteStream(long streamId);
}
