/** Dead letters and the operations in an outbox, on their way to other queues. */
@NullMarked
package io.quorate.raftqueue.queue.leader.letters;

import org.jspecify.annotations.NullMarked;
