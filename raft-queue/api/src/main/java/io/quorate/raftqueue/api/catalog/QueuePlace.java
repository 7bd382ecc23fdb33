package io.quorate.raftqueue.api.catalog;

import org.jspecify.annotations.Nullable;

/**
 * Where the catalog has a queue, at one moment.
 *
 * @param placedBy the number of the move that has brought it there; 0 if it was declared there
 * @param move the one under way; null without one
 * @param knownUpTo the catalog has seen the start of each move up to this number
 */
public record QueuePlace(int shard, long placedBy, @Nullable QueueMove move, long knownUpTo) {}
