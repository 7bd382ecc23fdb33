/** A stream, with its retention and its groups of consumers. */
@NullMarked
package io.quorate.raftqueue.queue.leader.streams;

import org.jspecify.annotations.NullMarked;
