/** When a delayed or requeued message becomes ready. */
@NullMarked
package io.quorate.raftqueue.queue.leader.delays;

import org.jspecify.annotations.NullMarked;
