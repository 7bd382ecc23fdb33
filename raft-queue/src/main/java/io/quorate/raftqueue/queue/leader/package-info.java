/**
 * What the leader of a shard does: <em>decide</em> and <em>react</em>. {@code ShardLeader} is the
 * way of every operation, {@code Decisions} turns it into what the log has, and {@code
 * RequestHandler} answers consume, get, purge and the like. Each package below has one subject.
 *
 * <p>All of them are pure, as {@code queue} is: {@code LeaderContext} has the log, the lease and
 * the clock.
 */
@NullMarked
package io.quorate.raftqueue.queue.leader;

import org.jspecify.annotations.NullMarked;
