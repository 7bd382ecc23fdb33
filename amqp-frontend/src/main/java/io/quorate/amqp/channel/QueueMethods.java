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
import io.quorate.frontend.core.QueueDeclarations;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.DeleteCondition;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueStats;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** The methods of class queue. */
final class QueueMethods {

  private static final long MAX_COUNT = 0xffff_ffffL;

  private final Connection connection;
  private final Broker broker;
  private final QueueDeclarations declarations;
  private final MethodQueue methods;
  private final NameResolver names;

  QueueMethods(Connection connection, MethodQueue methods, NameResolver names) {
    this.connection = connection;
    this.broker = connection.context().broker();
    this.declarations = new QueueDeclarations(connection.context());
    this.methods = methods;
    this.names = names;
  }

  // ---- declare

  void declare(QueueDeclare method) {
    String name = NameResolver.stripNewlines(method.queue());
    if (DirectReplyTo.isReplyName(name)) {
      declareReplyQueue(method, name);
    } else if (method.passive()) {
      declarePassive(method, name);
    } else {
      if (name.isEmpty()) {
        create(method, connection.context().names().next("amq.gen-"));
      } else if (name.startsWith("amq.")) {
        // as in RabbitMQ, even if there is such a queue
        throw Errors.reservedQueueName(name);
      } else {
        create(method, name);
      }
    }
  }

  /** Declares nothing: tells a server whether the client still waits for its reply. */
  private void declareReplyQueue(QueueDeclare method, String name) {
    QueueDeclareOk ok = new QueueDeclareOk(name, 0, 1);
    if (name.equals(DirectReplyTo.PSEUDO_QUEUE)) {
      methods.replyUnless(method.noWait(), ok);
      return;
    }
    names.findQueue(
        name,
        queue -> {
          if (queue == null) {
            throw Errors.noQueue(name, connection.vhost());
          }
          methods.replyUnless(method.noWait(), ok);
        });
  }

  private void declarePassive(QueueDeclare method, String name) {
    if (name.isEmpty()) {
      // as in RabbitMQ: not the last one declared
      throw Errors.noQueue("", connection.vhost());
    }
    if (method.noWait()) {
      names.queue(name, queue -> names.setLastDeclaredQueue(name));
    } else {
      names.request(
          name,
          queue ->
              broker.catalog().settings(queue).expires() == QueueSettings.UNLIMITED
                  ? broker.stats(queue.ref())
                  : broker.redeclare(queue.ref()), // the queue is in use
          (queue, stats) -> replyDeclared(method, queue, stats),
          (queue, late) -> {});
    }
  }

  private void create(QueueDeclare method, String name) {
    CompletableFuture<QueueDeclarations.Declared> declaration =
        declarations.declare(
            connection.vhost(),
            name,
            method.durable(),
            method.autoDelete(),
            method.exclusive() ? connection.exclusiveQueues().owner() : null,
            method.arguments());
    if (method.exclusive()) {
      connection.exclusiveQueues().onDeclare(declaration);
    }
    methods.await(
        declaration, declared -> replyDeclared(method, declared.queue(), declared.stats()));
  }

  private void replyDeclared(QueueDeclare method, QueueDefinition queue, QueueStats stats) {
    names.setLastDeclaredQueue(queue.name());
    methods.replyUnless(
        method.noWait(),
        new QueueDeclareOk(queue.name(), Math.min(stats.ready(), MAX_COUNT), stats.consumers()));
  }

  // ---- bindings

  void bind(QueueBind method) {
    String exchange = exchange(method.exchange());
    String name = NameResolver.stripNewlines(method.queue());
    String routingKey = names.routingKey(name, method.routingKey());
    names.queue(
        name,
        queue ->
            methods.await(
                broker.changeCatalog(
                    new CatalogChange.BindQueue(
                        connection.vhost(),
                        exchange,
                        queue.name(),
                        routingKey,
                        method.arguments())),
                done -> methods.replyUnless(method.noWait(), new QueueBindOk())));
  }

  /** As in RabbitMQ, a binding that does not exist is no error, nor is its queue or exchange. */
  void unbind(QueueUnbind method) {
    String exchange = exchange(method.exchange());
    String name = NameResolver.stripNewlines(method.queue());
    String routingKey = names.routingKey(name, method.routingKey());
    names.queueIfExists(
        names.queueName(name),
        queue -> {
          if (queue == null) {
            methods.reply(new QueueUnbindOk());
            return;
          }
          methods.await(
              broker.changeCatalog(
                  new CatalogChange.UnbindQueue(
                      connection.vhost(), exchange, queue.name(), routingKey, method.arguments())),
              done -> methods.reply(new QueueUnbindOk()));
        });
  }

  /** Refused before the queue is looked up, as in RabbitMQ. */
  private static String exchange(String name) {
    String exchange = NameResolver.stripNewlines(name);
    if (exchange.isEmpty()) {
      throw Errors.defaultExchange();
    }
    return exchange;
  }

  // ---- purge and delete

  void purge(QueuePurge method) {
    names.request(
        method.queue(),
        queue -> broker.purge(queue.ref()),
        (queue, count) ->
            methods.replyUnless(method.noWait(), new QueuePurgeOk(Math.min(count, MAX_COUNT))),
        (queue, late) -> {});
  }

  /** As in RabbitMQ, a queue that does not exist is no error. */
  void delete(QueueDelete method) {
    names.queueIfExists(
        names.queueName(NameResolver.stripNewlines(method.queue())),
        queue -> {
          if (queue == null) {
            replyDeleted(method, 0);
          } else {
            delete(method, queue);
          }
        });
  }

  private void delete(QueueDelete method, QueueDefinition queue) {
    methods.awaitOutcome(
        broker.delete(queue.ref(), DeleteCondition.of(method.ifUnused(), method.ifEmpty())),
        (ready, error) -> {
          if (error != null) {
            throw Errors.notDeleted(queue, error);
          }
          replyDeleted(method, Objects.requireNonNull(ready));
        },
        late -> {});
  }

  private void replyDeleted(QueueDelete method, long ready) {
    methods.replyUnless(method.noWait(), new QueueDeleteOk(Math.min(ready, MAX_COUNT)));
  }
}
