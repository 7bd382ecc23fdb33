/** What both ends note of the appends between two replicas, and what they check. */
@NullMarked
package io.quorate.raftqueue.raft.ratis.appends;

import org.jspecify.annotations.NullMarked;
