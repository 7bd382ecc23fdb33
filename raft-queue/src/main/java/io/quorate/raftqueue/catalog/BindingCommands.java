package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import io.quorate.raftqueue.catalog.routing.Destination;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import io.quorate.raftqueue.catalog.routing.RoutingTable;

/** Binds and unbinds queues and exchanges. */
final class BindingCommands {

  private BindingCommands() {}

  static CommandResult bind(
      Vhost vhost, BindingDefinition binding, Verdict verdict, Changes changes) {
    if (isDefaultExchange(binding.source())
        || (!binding.toQueue() && isDefaultExchange(binding.destination()))) {
      return Refusals.defaultExchange();
    }
    ExchangeNode source = vhost.routes().exchange(binding.source());
    if (source == null) {
      return Refusals.noExchange(vhost.name(), binding.source());
    }
    Destination destination = vhost.destination(binding);
    if (destination == null) {
      return binding.toQueue()
          ? Refusals.noQueue(vhost.name(), binding.destination())
          : Refusals.noExchange(vhost.name(), binding.destination());
    }
    Refused refused = verdict.refusal();
    if (refused != null) {
      return refused;
    }
    String problem = verdict.bindingProblems().get(source.type().text());
    if (problem != null) {
      return Refusals.precondition(problem);
    }
    if (vhost.bindings().add(Binding.of(binding, source, destination))) {
      changes.note(null, binding);
      changes.add();
    }
    return CommandResult.DONE;
  }

  /** Removes a binding. It is no error if the binding or one of its ends does not exist. */
  static CommandResult unbind(Vhost vhost, BindingDefinition binding, Changes changes) {
    if (isDefaultExchange(binding.source())) {
      return Refusals.defaultExchange();
    }
    ExchangeNode source = vhost.routes().exchange(binding.source());
    Destination destination = vhost.destination(binding);
    if (source != null
        && destination != null
        && vhost.removeBinding(Binding.of(binding, source, destination))) {
      changes.add();
    }
    return CommandResult.DONE;
  }

  private static boolean isDefaultExchange(String exchange) {
    return exchange.equals(RoutingTable.DEFAULT_EXCHANGE);
  }
}
