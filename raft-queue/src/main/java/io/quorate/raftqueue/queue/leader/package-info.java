/**
 * What the leader of a shard does: <em>decide</em> and <em>react</em>.
 *
 * <ul>
 *   <li>{@code ShardLeader}: the way of every operation through the leader; {@code Decisions}: what
 *       the log has for it
 *   <li>{@code QueueLeader}: one queue of any type; {@code QueueDeletion}: whether it is deleted
 *   <li>{@code FifoLeader}: a classic or quorum queue. {@code QueueRules} lists its features, each
 *       of which is one class; {@code Dispatch} chooses message and consumer for {@code Deliverer}
 *   <li>{@code MessageStates}: the state of each message; {@code QueueContext}: what a feature sees
 *   <li>{@code Phase}, {@code Act}: what a queue may do now; {@code Turn}: the settings that it
 *       uses
 *   <li>{@code Removals}: why messages leave, and whether they stay as letters
 *   <li>{@code StreamLeader}: a stream, with its {@code Retention} and its {@code ConsumerGroups}
 *   <li>{@code Forwarder}: sends {@code DeadLetters}, and the operations in an {@code OutboxLeader}
 *   <li>{@code FrontendSession}: the frontends of one node; {@code ConsumerHandover}: what a new
 *       leader learns from them
 *   <li>{@code Transactions}: which transactions commit, and what is held for those of other shards
 *   <li>{@code RequestHandler}: consume, cancel, get, purge and the like
 * </ul>
 *
 * Pure, as {@code queue}: {@code LeaderContext} has the log, the lease and the clock.
 */
@NullMarked
package io.quorate.raftqueue.queue.leader;

import org.jspecify.annotations.NullMarked;
