/**
 * Segment files on disk: {@code DiskSegments} implements {@code Segments} for one shard.
 *
 * <ul>
 *   <li>{@code SegmentStore}: the node's thread that writes, and its bounds for blocks in memory
 *   <li>{@code SegmentFile}: one open file
 *   <li>{@code BlockScan}: which blocks one read gets, from memory or from a file
 * </ul>
 */
@NullMarked
package io.quorate.raftqueue.stream.disk;

import org.jspecify.annotations.NullMarked;
