/**
 * The rules that refuse or end messages, consumers and queues, one in each class. They only name
 * what is due.
 */
@NullMarked
package io.quorate.raftqueue.queue.leader.limits;

import org.jspecify.annotations.NullMarked;
