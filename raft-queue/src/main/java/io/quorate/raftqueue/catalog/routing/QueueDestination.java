package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import java.util.List;

/**
 * A queue with prepared routes: routing a message to it alone allocates nothing. Its name never
 * changes.
 */
public final class QueueDestination implements Destination {

  private static final Routes NOWHERE = new Routes(List.of(), List.of());

  private volatile QueueDefinition definition;
  private volatile Routes routes;
  private volatile QueueRole role;

  public QueueDestination(QueueDefinition definition) {
    this.definition = definition;
    this.routes = new Routes(List.of(definition.ref()), List.of());
    this.role = definition.role();
  }

  public QueueDefinition definition() {
    return definition;
  }

  void redefine(QueueDefinition changed) {
    if (!changed.ref().equals(definition.ref())) {
      routes = new Routes(List.of(changed.ref()), List.of());
    }
    role = changed.role();
    definition = changed;
  }

  boolean hasDefaultBinding() {
    return role.has(QueueRole.Rule.IS_OPEN_BY_NAME);
  }

  @Override
  public String name() {
    return definition.name();
  }

  /** For the default exchange. */
  Routes routesByName() {
    return routes;
  }

  /**
   * A transit queue returns its messages to its source. A binding is checked by the name of its
   * queue, which may become a transit queue before the binding is made, so it must lead nowhere.
   */
  @Override
  public Routes routes() {
    return role.has(QueueRole.Rule.MAY_BE_BOUND) ? routes : NOWHERE;
  }

  @Override
  public String toString() {
    return "queue '" + definition.name() + "'";
  }
}
