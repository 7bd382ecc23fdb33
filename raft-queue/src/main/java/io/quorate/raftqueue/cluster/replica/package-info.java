/**
 * The replicas of shards and of the catalog on this node, requests about them, and the routes from
 * this node to their leaders.
 */
@NullMarked
package io.quorate.raftqueue.cluster.replica;

import org.jspecify.annotations.NullMarked;
