package io.quorate.amqp.channel;

import io.quorate.amqp.Errors;
import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.protocol.method.QueueBind;
import io.quorate.amqp.protocol.method.QueueBindOk;
import io.quorate.amqp.protocol.method.QueueDeclare;
import io.quorate.amqp.protocol.method.QueueDeclareOk;
import io.quorate.amqp.protocol.method.QueueDelete;
import io.quorate.amqp.protocol.method.QueueDeleteOk;
import io.quorate.amqp.protocol.method.QueuePurge;
import io.quorate.amqp.protocol.method.QueuePurgeOk;
import io.quorate.amqp.protocol.method.QueueUnbind;
import io.quorate.amqp.protocol.method.QueueUnbindOk;
import io.quorate.frontend.core.connection.ReplyQueues;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.Map;

/** The methods of class queue. */
final class QueueMethods {

  private static final long MAX_COUNT = 0xffff_ffffL;

  private final Connection connection;
  private final MethodQueue methods;
  private final NameResolver names;

  QueueMethods(Connection connection, MethodQueue methods, NameResolver names) {
    this.connection = connection;
    this.methods = methods;
    this.names = names;
  }

  private VhostOperations operations() {
    return connection.queues().operations();
  }

  // ---- declare

  void declare(QueueDeclare method) {
    String name = NameResolver.stripNewlines(method.queue());
    if (ReplyQueues.isReplyName(name)) {
      declareReplyQueue(method, name);
    } else if (method.passive()) {
      declarePassive(method, name);
    } else {
      NewQueue queue =
          new NewQueue(
              name.isEmpty() ? connection.context().names().next("amq.gen-") : name,
              method.durable(),
              method.exclusive(),
              method.autoDelete(),
              method.arguments());
      methods.await(
          name.isEmpty()
              ? connection.queues().declareServerNamed(queue)
              : connection.queues().declare(queue),
          declared -> replyDeclared(method, queue.name(), declared.stats()));
    }
  }

  /** Declares nothing: tells a server whether the client still waits for its reply. */
  private void declareReplyQueue(QueueDeclare method, String name) {
    QueueDeclareOk ok = new QueueDeclareOk(name, 0, 1);
    names.setLastDeclaredQueue(name);
    if (name.equals(DirectReplyTo.PSEUDO_QUEUE)) {
      methods.replyUnless(method.noWait(), ok);
      return;
    }
    Broker broker = connection.context().broker();
    String vhost = connection.vhost();
    methods.find(
        broker.find(
            () -> broker.catalog().queue(vhost, name), () -> RefusedException.noQueue(name, vhost)),
        queue -> methods.replyUnless(method.noWait(), ok));
  }

  private void declarePassive(QueueDeclare method, String name) {
    if (name.isEmpty()) {
      // as in RabbitMQ: not the last one declared
      throw RefusedException.noQueue("", connection.vhost());
    }
    VhostOperations operations = operations();
    if (method.noWait()) {
      methods.find(
          operations.inspectQueue(name).thenApply(operations::requireUnlocked),
          queue -> names.setLastDeclaredQueue(name));
    } else {
      methods.await(operations.touchQueue(name), stats -> replyDeclared(method, name, stats));
    }
  }

  private void replyDeclared(QueueDeclare method, String name, QueueStats stats) {
    names.setLastDeclaredQueue(name);
    methods.replyUnless(
        method.noWait(),
        new QueueDeclareOk(name, Math.min(stats.ready(), MAX_COUNT), stats.consumers()));
  }

  // ---- bindings

  void bind(QueueBind method) {
    BindingDefinition binding =
        binding(method.exchange(), method.queue(), method.routingKey(), method.arguments());
    methods.await(
        operations().bind(binding),
        done -> methods.replyUnless(method.noWait(), new QueueBindOk()));
  }

  void unbind(QueueUnbind method) {
    BindingDefinition binding =
        binding(method.exchange(), method.queue(), method.routingKey(), method.arguments());
    methods.await(operations().unbind(binding), done -> methods.reply(new QueueUnbindOk()));
  }

  private BindingDefinition binding(
      String exchange, String queue, String routingKey, Map<String, Object> arguments) {
    String name = NameResolver.stripNewlines(queue);
    return new BindingDefinition(
        connection.vhost(),
        NameResolver.stripNewlines(exchange),
        true,
        names.queueName(name),
        names.routingKey(name, routingKey),
        arguments);
  }

  // ---- purge and delete

  void purge(QueuePurge method) {
    String name = names.queueName(method.queue());
    methods.find(operations().readableQueue(name), queue -> purge(method, queue));
  }

  private void purge(QueuePurge method, QueueDefinition queue) {
    if (!queue.queueType().givesMessagesUp()) {
      throw Errors.notForStreams("queue.purge", queue);
    }
    methods.await(
        operations().purgeQueue(queue.name()),
        count ->
            methods.replyUnless(method.noWait(), new QueuePurgeOk(Math.min(count, MAX_COUNT))));
  }

  /** As in RabbitMQ, a queue that does not exist is no error. */
  void delete(QueueDelete method) {
    String name = names.queueName(NameResolver.stripNewlines(method.queue()));
    methods.await(
        operations().deleteQueue(name, DeleteCondition.of(method.ifUnused(), method.ifEmpty())),
        ready ->
            methods.replyUnless(
                method.noWait(), new QueueDeleteOk(Math.min(ready.orElse(0L), MAX_COUNT))));
  }
}
