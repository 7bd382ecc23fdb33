package io.quorate.raftqueue.api.stats;

import org.jspecify.annotations.Nullable;

/**
 * One step of routing: from an exchange to a queue, or to another exchange. A message that can
 * reach a place in several ways takes only the first, so the hops into a place add up to what it
 * gets. Nodes send it to each other, so no component may be renamed.
 *
 * @param queueId {@link Flow#ANY_QUEUE} if it leads to an exchange
 * @param next the exchange that it leads to; null if it leads to a queue
 * @param isAlternate whether the next one is the alternate exchange
 */
public record Hop(String exchange, long queueId, @Nullable String next, boolean isAlternate) {}
