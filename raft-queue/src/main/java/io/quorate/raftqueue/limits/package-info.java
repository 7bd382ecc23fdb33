/**
 * Limits of a node: {@link io.quorate.raftqueue.limits.PublisherFlowControl} decides whether
 * publishers are read, with a budget for each shard; the memory and disk alarms block the
 * publishers of the whole cluster, or of some shards.
 */
@NullMarked
package io.quorate.raftqueue.limits;

import org.jspecify.annotations.NullMarked;
