/**
 * The files of a replica: segments of the log, snapshots and votes, and their repair at the start.
 */
@NullMarked
package io.quorate.raftqueue.raft.ratis.storage;

import org.jspecify.annotations.NullMarked;
