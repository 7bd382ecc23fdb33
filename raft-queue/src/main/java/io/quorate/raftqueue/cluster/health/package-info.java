/**
 * Measures whether this node keeps up and whether its replicas are ready, forecasts when its disk
 * will be full, and collects the problems of all nodes.
 */
@NullMarked
package io.quorate.raftqueue.cluster.health;

import org.jspecify.annotations.NullMarked;
