/**
 * The messages of a shard, in memory or in page files; {@link
 * io.quorate.raftqueue.queue.storage.MessageStore} is the entry point.
 *
 * <ul>
 *   <li>{@code QueueMessages}: the messages of one queue, in chunks of up to 256
 *   <li>{@code PageWriter}: chunks leave memory
 *   <li>{@code PageReader}: single messages return, in the order in which they are needed
 *   <li>{@code ChunkLoader}: whole chunks return, to be written again or repaired
 *   <li>{@code SnapshotWriter}, {@code SnapshotReader}: snapshots, which name page records instead
 *       of copying them
 * </ul>
 *
 * Pure: {@link io.quorate.raftqueue.queue.storage.Pages} hides the disk; {@code storage.disk}
 * implements it.
 */
@NullMarked
package io.quorate.raftqueue.queue.storage;

import org.jspecify.annotations.NullMarked;
