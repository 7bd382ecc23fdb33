package io.quorate.raftqueue.catalog.routing;

import java.util.List;

/** The bindings of one exchange, indexed by the matching rule of its type. */
sealed interface BindingIndex
    permits DirectTable,
        FanoutTable,
        TopicTrie,
        HeadersTable,
        ConsistentHashTable,
        SingleChoiceTable {

  /** Adds a binding. The caller adds each binding once. */
  void add(String routingKey, Arguments arguments, Destination destination);

  /** Removes a binding that was added. */
  void remove(String routingKey, Arguments arguments, Destination destination);

  /** Adds the matching destinations to {@code found}; a destination can be added repeatedly. */
  void match(String routingKey, MessageView message, List<Routes> found);

  /** If not, one match stands for all routing keys of a message. */
  default boolean isKeyed() {
    return true;
  }
}
