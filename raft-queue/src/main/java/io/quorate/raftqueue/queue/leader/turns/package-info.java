/**
 * When a queue acts, and what it may do then. {@code Act} says what each {@code Phase} admits, and
 * a {@code Turn} has the settings and the catalog's lease.
 */
@NullMarked
package io.quorate.raftqueue.queue.leader.turns;

import org.jspecify.annotations.NullMarked;
