package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.catalog.routing.Arguments;
import io.quorate.raftqueue.catalog.routing.Destination;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;

/** A binding with both ends. Exchanges and queues are equal by identity. */
record Binding(
    ExchangeNode source, Destination destination, String routingKey, Arguments arguments) {

  static Binding of(BindingDefinition definition, ExchangeNode source, Destination destination) {
    return new Binding(
        source, destination, definition.routingKey(), Arguments.of(definition.arguments()));
  }
}
