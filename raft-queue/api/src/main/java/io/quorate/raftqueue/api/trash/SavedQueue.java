package io.quorate.raftqueue.api.trash;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.List;

/**
 * A queue as the trash or a backup has it.
 *
 * @param bindings the first ones of {@code bindingCount}; a list of entries has none
 */
public record SavedQueue(
    QueueDefinition definition, List<BindingDefinition> bindings, int bindingCount) {}
