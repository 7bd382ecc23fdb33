/**
 * The replicated state of streams. {@link io.quorate.raftqueue.stream.StreamState} knows which
 * segments a stream has, and hands each new block to {@link io.quorate.raftqueue.stream.Segments},
 * which hides the disk. Deterministic, as {@code queue} is, whose appliers change it.
 */
@NullMarked
package io.quorate.raftqueue.stream;

import org.jspecify.annotations.NullMarked;
