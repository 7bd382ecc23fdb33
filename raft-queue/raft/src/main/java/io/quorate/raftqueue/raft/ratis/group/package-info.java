/**
 * One replica of a group. Its votes, its followers and its snapshots all work on one {@code
 * RatisGroup}.
 */
@NullMarked
package io.quorate.raftqueue.raft.ratis.group;

import org.jspecify.annotations.NullMarked;
