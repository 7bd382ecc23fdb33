/** Reads a backup from the replicas of a running cluster, and founds a cluster from a backup. */
@NullMarked
package io.quorate.raftqueue.cluster.backup;

import org.jspecify.annotations.NullMarked;
