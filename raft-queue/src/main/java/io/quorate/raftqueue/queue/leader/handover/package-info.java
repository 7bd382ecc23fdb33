/** How frontends attach to a leader, and what a new leader learns from them. */
@NullMarked
package io.quorate.raftqueue.queue.leader.handover;

import org.jspecify.annotations.NullMarked;
