package io.quorate.amqp.channel;

import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.method.ExchangeBind;
import io.quorate.amqp.protocol.method.ExchangeBindOk;
import io.quorate.amqp.protocol.method.ExchangeDeclare;
import io.quorate.amqp.protocol.method.ExchangeDeclareOk;
import io.quorate.amqp.protocol.method.ExchangeDelete;
import io.quorate.amqp.protocol.method.ExchangeDeleteOk;
import io.quorate.amqp.protocol.method.ExchangeUnbind;
import io.quorate.amqp.protocol.method.ExchangeUnbindOk;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The methods of class exchange. */
final class ExchangeMethods {

  private final Connection connection;
  private final MethodQueue methods;

  ExchangeMethods(Connection connection, MethodQueue methods) {
    this.connection = connection;
    this.methods = methods;
  }

  private VhostOperations operations() {
    return connection.queues().operations();
  }

  void declare(ExchangeDeclare method) {
    String name = NameResolver.stripNewlines(method.exchange());
    if (method.passive()) {
      methods.find(
          operations().inspectExchange(name),
          exchange -> methods.replyUnless(method.noWait(), new ExchangeDeclareOk()));
      return;
    }
    ExchangeDefinition exchange =
        new ExchangeDefinition(
            connection.vhost(),
            name,
            method.type(),
            method.durable(),
            method.autoDelete(),
            method.internal(),
            method.arguments());
    CompletableFuture<Boolean> declared = operations().declareExchange(exchange);
    // RabbitMQ's federation link falls back to a fanout only after the error of the specification.
    boolean isOfLink = method.type().equals("x-federation-upstream");
    reply(
        isOfLink ? declared : declared.exceptionallyCompose(ExchangeMethods::onChannel),
        method.noWait(),
        new ExchangeDeclareOk());
  }

  /** For an unknown type the specification closes the connection, and RabbitMQ 4 the channel. */
  private static CompletableFuture<Boolean> onChannel(Throwable error) {
    return RefusedException.is(error, Reason.COMMAND_INVALID)
        ? RefusedException.future(
            Reason.PRECONDITION_FAILED, String.valueOf(RefusedException.cause(error).getMessage()))
        : CompletableFuture.failedFuture(error);
  }

  void delete(ExchangeDelete method) {
    String name = NameResolver.stripNewlines(method.exchange());
    reply(
        operations().deleteExchange(name, method.ifUnused()),
        method.noWait(),
        new ExchangeDeleteOk());
  }

  void bind(ExchangeBind method) {
    BindingDefinition binding =
        binding(method.source(), method.destination(), method.routingKey(), method.arguments());
    reply(operations().bind(binding), method.noWait(), new ExchangeBindOk());
  }

  void unbind(ExchangeUnbind method) {
    BindingDefinition binding =
        binding(method.source(), method.destination(), method.routingKey(), method.arguments());
    reply(operations().unbind(binding), method.noWait(), new ExchangeUnbindOk());
  }

  private BindingDefinition binding(
      String source, String destination, String routingKey, Map<String, Object> arguments) {
    return new BindingDefinition(
        connection.vhost(),
        NameResolver.stripNewlines(source),
        false,
        NameResolver.stripNewlines(destination),
        routingKey,
        arguments);
  }

  private void reply(CompletableFuture<Boolean> change, boolean noWait, Method ok) {
    methods.await(change, done -> methods.replyUnless(noWait, ok));
  }
}
