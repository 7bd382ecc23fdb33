package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteExchange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import io.quorate.raftqueue.catalog.routing.ExchangeType;
import io.quorate.raftqueue.catalog.routing.RoutingTable;
import org.jspecify.annotations.Nullable;

/** Declares and deletes exchanges. */
final class ExchangeCommands {

  static final String RESERVED_PREFIX = "amq.";

  private ExchangeCommands() {}

  static CommandResult declare(
      Vhost vhost, ExchangeDefinition declared, long id, Verdict verdict, Changes changes) {
    String name = declared.name();
    if (name.equals(RoutingTable.DEFAULT_EXCHANGE)) {
      return Refusals.defaultExchange();
    }
    Refused refused = verdict.refusal();
    if (refused != null && refused.reason() == Reason.COMMAND_INVALID) {
      return refused; // an unknown type is refused as such, also if the exchange exists
    }
    ExchangeNode existing = vhost.routes().exchange(name);
    if (existing != null) {
      Refused difference = difference(declared, existing, verdict);
      return difference == null ? CommandResult.DONE : difference;
    }

    if (refused != null) {
      return refused;
    }
    vhost.routes().add(new ExchangeNode(declared, id));
    changes.note(null, declared);
    changes.add();
    return CommandResult.DONE;
  }

  static CommandResult delete(Vhost vhost, DeleteExchange command, Changes changes) {
    if (command.name().equals(RoutingTable.DEFAULT_EXCHANGE)) {
      return Refusals.defaultExchange();
    }
    if (command.name().startsWith(RESERVED_PREFIX)) {
      return Refusals.systemExchange(vhost.name(), command.name());
    }
    ExchangeNode exchange = vhost.routes().exchange(command.name());
    if (exchange == null) {
      return CommandResult.DONE;
    }
    if (command.ifUnused() && vhost.bindings().hasSource(exchange)) {
      return Refusals.inUse(vhost.name(), command.name());
    }
    vhost.removeExchange(exchange);
    changes.add();
    return CommandResult.DONE;
  }

  private static @Nullable Refused difference(
      ExchangeDefinition received, ExchangeNode existing, Verdict verdict) {
    ExchangeDefinition current = existing.definition();
    return new Equivalence(Refusals.exchange(current.vhost(), current.name()))
        .property("type", received.type(), current.type())
        .property("durable", received.durable(), current.durable())
        .property("auto_delete", received.autoDelete(), current.autoDelete())
        .property("internal", received.internal(), current.internal())
        .arguments(
            received.arguments(), current.arguments(), name -> isProperty(existing, name, verdict))
        .difference();
  }

  /**
   * Whether a declaration must have the same value as the existing exchange. As in RabbitMQ, an
   * exchange keeps its first value of any other argument.
   */
  private static boolean isProperty(ExchangeNode exchange, String argument, Verdict verdict) {
    if (argument.equals(ExchangeType.DELAYED_TYPE)) {
      return verdict.isOfLevel1()
          || ExchangeType.named(exchange.definition().type()) == ExchangeType.DELAYED;
    }
    return argument.equals(PolicyDefinition.ALTERNATE)
        || (verdict.isOfLevel1() && exchange.type().isExchangeProperty(argument));
  }
}
