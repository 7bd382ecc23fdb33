/** The reach into private members of Ratis, and what replaces its threads and signals. */
@NullMarked
package io.quorate.raftqueue.raft.ratis.internals;

import org.jspecify.annotations.NullMarked;
