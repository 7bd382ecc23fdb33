/** Which transactions commit, and what is held for those of other shards. */
@NullMarked
package io.quorate.raftqueue.queue.leader.transactions;

import org.jspecify.annotations.NullMarked;
