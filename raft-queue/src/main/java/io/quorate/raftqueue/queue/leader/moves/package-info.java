/** Queues that leave this shard, or arrive in it. */
@NullMarked
package io.quorate.raftqueue.queue.leader.moves;

import org.jspecify.annotations.NullMarked;
