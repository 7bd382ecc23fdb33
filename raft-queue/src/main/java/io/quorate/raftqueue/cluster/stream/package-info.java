/**
 * The records of streams on a node: who reads them, and how a replica gets those that it lacks.
 *
 * <ul>
 *   <li>{@code StreamReplicas}: the node's threads and shards, and the requests of other nodes
 *   <li>{@code StreamReads}: chooses the replica for a read; {@code ReadTurns} bounds the reads
 *   <li>{@code ShardStreams}: the streams of one replica; {@code ReplicaReads} reads them
 *   <li>{@code SegmentCopier}: says which segments are fetched, before a snapshot and as repairs;
 *       {@code SegmentSource} and {@code SegmentTarget} are the two ends of that fetch
 *   <li>{@code CopyJob}: a copy for which a leader waits
 *   <li>{@code SegmentAudit}: finds files that are damaged, missing or left over
 *   <li>{@code StreamMessages}: the messages between nodes
 * </ul>
 */
@NullMarked
package io.quorate.raftqueue.cluster.stream;

import org.jspecify.annotations.NullMarked;
