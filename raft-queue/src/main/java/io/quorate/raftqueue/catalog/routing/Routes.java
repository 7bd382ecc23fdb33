package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.List;

/**
 * The destinations of some bindings. Immutable.
 *
 * @param queues without duplicates
 * @param exchanges without duplicates
 */
public record Routes(List<QueueRef> queues, List<Forward> exchanges) {}
