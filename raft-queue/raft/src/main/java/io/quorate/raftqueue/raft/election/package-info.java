/**
 * When a replica stands for election, and whom it supports. The classes have no threads and no I/O,
 * and get the time from their caller, so the liveness simulation runs them unchanged.
 */
@NullMarked
package io.quorate.raftqueue.raft.election;

import org.jspecify.annotations.NullMarked;
