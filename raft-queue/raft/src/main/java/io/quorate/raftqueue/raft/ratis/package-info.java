/**
 * The implementation of {@code io.quorate.raftqueue.raft} on Apache Ratis: one Ratis server per
 * node with a division for each group. {@link io.quorate.raftqueue.raft.ratis.RatisNode} is the
 * entry point.
 *
 * <p>Depends only on the packages {@code raft}, {@code api} and {@code thread}. No other package
 * uses Ratis, except for the gRPC classes shaded into it.
 */
@NullMarked
package io.quorate.raftqueue.raft.ratis;

import org.jspecify.annotations.NullMarked;
