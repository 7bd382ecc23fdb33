/**
 * Continues a cluster that has lost the majority of a Raft group: collects what the remaining nodes
 * have, makes one plan, and applies it.
 */
@NullMarked
package io.quorate.raftqueue.cluster.recovery;

import org.jspecify.annotations.NullMarked;
