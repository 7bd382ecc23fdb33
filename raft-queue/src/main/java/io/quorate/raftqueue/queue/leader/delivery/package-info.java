/** Which message goes to which consumer, how fast, and up to which watermark. */
@NullMarked
package io.quorate.raftqueue.queue.leader.delivery;

import org.jspecify.annotations.NullMarked;
