/**
 * A classic or quorum queue, which {@code FifoLeader} puts together from the other packages. {@code
 * QueueRules} orders its features, {@code Deliverer} sends its messages, and {@code Removals}
 * removes them.
 */
@NullMarked
package io.quorate.raftqueue.queue.leader.fifo;

import org.jspecify.annotations.NullMarked;
