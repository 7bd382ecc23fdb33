/** The state of each message of a queue: {@code MessageStates} has all transitions. */
@NullMarked
package io.quorate.raftqueue.queue.leader.messages;

import org.jspecify.annotations.NullMarked;
