/**
 * Measures whether this node keeps up and whether its replicas are ready, and collects the problems
 * of all nodes.
 */
@NullMarked
package io.quorate.raftqueue.cluster.health;

import org.jspecify.annotations.NullMarked;
