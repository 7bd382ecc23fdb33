/**
 * The transport of appends and snapshots from a leader to its followers. Each leader and follower
 * pair has its own TCP connection on the Raft port, beside gRPC (decision 0013). The package uses
 * Ratis's messages, but not its servers or logs.
 */
@NullMarked
package io.quorate.raftqueue.raft.ratis.stream;

import org.jspecify.annotations.NullMarked;
