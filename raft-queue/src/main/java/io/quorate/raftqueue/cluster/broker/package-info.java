/**
 * The {@link io.quorate.raftqueue.api.Broker} of a node: passes operations to the clients of
 * shards, places new queues and commits transactions.
 */
@NullMarked
package io.quorate.raftqueue.cluster.broker;

import org.jspecify.annotations.NullMarked;
