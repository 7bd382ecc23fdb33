/**
 * Decides which nodes are members, which have the replicas and which lead, and brings the Raft
 * groups in line with that.
 */
@NullMarked
package io.quorate.raftqueue.cluster.membership;

import org.jspecify.annotations.NullMarked;
