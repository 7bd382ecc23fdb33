/**
 * A seeded, single-threaded simulation of faults that stay (decision 0077). The classes that decide
 * on routes, fitness, leaders, timeouts and budgets are the real ones, on virtual time. Ratis, the
 * connections, the disks and the code that wires those classes together are models.
 *
 * <p>{@code Cluster} is one run, {@code Plan} what a seed draws for it, {@code Checks} the promise,
 * and {@code Mutation} the defects that the checks must detect.
 */
@NullMarked
package io.quorate.raftqueue.simulation.liveness;

import org.jspecify.annotations.NullMarked;
