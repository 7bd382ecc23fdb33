/** What both the sender of an operation and its shard must know about it. */
@NullMarked
package io.quorate.raftqueue.operation;

import org.jspecify.annotations.NullMarked;
