/** Threads and periodic tasks. Depends on no other package of the module. */
@NullMarked
package io.quorate.raftqueue.thread;

import org.jspecify.annotations.NullMarked;
