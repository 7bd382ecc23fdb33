/** The frontends of other nodes and their consumers, with their credit and their room. */
@NullMarked
package io.quorate.raftqueue.queue.leader.consumers;

import org.jspecify.annotations.NullMarked;
