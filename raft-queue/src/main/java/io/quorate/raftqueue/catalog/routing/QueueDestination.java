package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.QueueDefinition;
import java.util.List;

/**
 * A queue with prepared routes: routing a message to it alone allocates nothing. Its name never
 * changes.
 */
public final class QueueDestination implements Destination {

  private volatile QueueDefinition definition;
  private volatile Routes routes;

  public QueueDestination(QueueDefinition definition) {
    this.definition = definition;
    this.routes = new Routes(List.of(definition.ref()), List.of());
  }

  public QueueDefinition definition() {
    return definition;
  }

  void redefine(QueueDefinition changed) {
    if (!changed.ref().equals(definition.ref())) {
      routes = new Routes(List.of(changed.ref()), List.of());
    }
    definition = changed;
  }

  @Override
  public String name() {
    return definition.name();
  }

  @Override
  public Routes routes() {
    return routes;
  }

  @Override
  public String toString() {
    return "queue '" + definition.name() + "'";
  }
}
