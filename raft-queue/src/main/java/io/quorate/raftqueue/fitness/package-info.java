/**
 * Whether a node gets its work done. {@link io.quorate.raftqueue.fitness.Fitness} judges this node,
 * and {@link io.quorate.raftqueue.fitness.Attendance} decides which of its replicas sit out. The
 * classes have no clock, no threads and no I/O, and depend on no other package.
 */
@NullMarked
package io.quorate.raftqueue.fitness;

import org.jspecify.annotations.NullMarked;
