/** Who this node and the others are, and how they are reached. */
@NullMarked
package io.quorate.raftqueue.raft.ratis.peers;

import org.jspecify.annotations.NullMarked;
