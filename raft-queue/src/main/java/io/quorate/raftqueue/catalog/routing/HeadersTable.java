package io.quorate.raftqueue.catalog.routing;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Bindings of a headers exchange, grouped by arguments. A message is matched with each group. */
final class HeadersTable implements BindingIndex {

  private record Group(HeadersMatcher matcher, DestinationSet destinations) {}

  private final Map<Arguments, Group> groups = new LinkedHashMap<>();

  @Override
  public void add(String routingKey, Arguments arguments, Destination destination) {
    groups
        .computeIfAbsent(
            arguments, key -> new Group(HeadersMatcher.of(key.table()), new DestinationSet()))
        .destinations
        .add(destination);
  }

  @Override
  public void remove(String routingKey, Arguments arguments, Destination destination) {
    Group group = groups.get(arguments);
    if (group == null) {
      throw new IllegalStateException("no binding with arguments " + arguments);
    }
    group.destinations.remove(destination);
    if (group.destinations.isEmpty()) {
      groups.remove(arguments);
    }
  }

  @Override
  public void match(String routingKey, MessageView message, List<Routes> found) {
    for (Group group : groups.values()) {
      message.onSteps(1L + group.matcher.fieldCount());
      if (group.matcher.matches(message.headers())) {
        found.add(group.destinations.routes());
      }
    }
  }

  @Override
  public boolean isKeyed() {
    return false;
  }
}
