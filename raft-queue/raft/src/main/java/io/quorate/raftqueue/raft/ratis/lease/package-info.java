/** A leader's lease, and the promises of its followers not to vote while it lasts. */
@NullMarked
package io.quorate.raftqueue.raft.ratis.lease;

import org.jspecify.annotations.NullMarked;
