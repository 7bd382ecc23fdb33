/** The figures of queues, exchanges and virtual hosts. */
@NullMarked
package io.quorate.raftqueue.api.stats;

import org.jspecify.annotations.NullMarked;
