/**
 * Converts the files of a replica that only earlier releases wrote. Only the start of a replica
 * uses it. Depends on {@code raft.ratis.storage}, {@code raft.election} and {@code system}.
 */
@NullMarked
package io.quorate.raftqueue.raft.ratis.legacy;

import org.jspecify.annotations.NullMarked;
