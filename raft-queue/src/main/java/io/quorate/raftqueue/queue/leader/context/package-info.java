/** What a leader gets from its replica and its node: the log, the clock, timers and the catalog. */
@NullMarked
package io.quorate.raftqueue.queue.leader.context;

import org.jspecify.annotations.NullMarked;
