/**
 * The interface between replicated state and Raft, without dependencies on Apache Ratis. The state
 * uses {@link io.quorate.raftqueue.raft.RaftGroup}. The group calls {@link
 * io.quorate.raftqueue.raft.ReplicatedState}. The package {@code raft.ratis} implements the
 * interface.
 */
@NullMarked
package io.quorate.raftqueue.raft;

import org.jspecify.annotations.NullMarked;
