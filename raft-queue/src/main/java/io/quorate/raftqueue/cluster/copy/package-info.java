/**
 * Keeps the disk of a node in step with what its shards hold. A replica that is behind frees what
 * the others have removed and fetches only what it lacks, and each replica returns the space of
 * removed messages. {@link io.quorate.raftqueue.cluster.copy.ReplicaCopies} is the entry point.
 */
@NullMarked
package io.quorate.raftqueue.cluster.copy;

import org.jspecify.annotations.NullMarked;
