package io.quorate.raftqueue.api.catalog;

import java.util.List;

/**
 * A queue as the trash or a backup has it.
 *
 * @param bindings the first ones of {@code bindingCount}; a list of entries has none
 */
public record SavedQueue(
    QueueDefinition definition, List<BindingDefinition> bindings, int bindingCount) {}
