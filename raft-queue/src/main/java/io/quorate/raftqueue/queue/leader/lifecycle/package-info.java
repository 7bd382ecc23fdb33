/** Which queues have a leader, and when a queue rests or is deleted. */
@NullMarked
package io.quorate.raftqueue.queue.leader.lifecycle;

import org.jspecify.annotations.NullMarked;
