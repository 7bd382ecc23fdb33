/** The way of an entry from its proposal to the state machine. */
@NullMarked
package io.quorate.raftqueue.raft.ratis.apply;

import org.jspecify.annotations.NullMarked;
