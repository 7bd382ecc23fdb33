package io.quorate.bridge.federation;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.bridge.remote.Channels;
import io.quorate.bridge.remote.Connections;
import io.quorate.bridge.remote.RemoteBroker;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import java.io.IOException;
import java.util.Collection;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Changes the definitions of an upstream in another broker. Calls block. A refusal closes its
 * channel, and the next call opens another. The virtual hosts of definitions are ignored.
 */
final class Declarer implements AutoCloseable {

  private final Connection connection;
  private @Nullable Channel channel;

  Declarer(Connection connection) {
    this.connection = connection;
  }

  private Channel channel() throws IOException {
    if (channel == null || !channel.isOpen()) {
      channel = Channels.open(connection);
    }
    return channel;
  }

  String clusterName() {
    return String.valueOf(connection.getServerProperties().getOrDefault("cluster_name", ""));
  }

  /** RabbitMQ 3 closes the connection for an unknown type, and other bridges share it. */
  boolean mayFilterHops() {
    return !connection.getServerProperties().containsKey("quorate_version")
        && RemoteBroker.of(connection).isAtLeast(4, 0);
  }

  boolean hasExchange(String name) throws IOException {
    return succeeds(AMQP.NOT_FOUND, own -> own.exchangeDeclarePassive(name));
  }

  boolean hasQueue(String name) throws IOException {
    return succeeds(AMQP.NOT_FOUND, own -> own.queueDeclarePassive(name));
  }

  /** Returns false if the broker refuses the request with this code. */
  private boolean succeeds(int refusal, Channels.Request<?> request) throws IOException {
    try {
      request.run(channel());
      return true;
    } catch (IOException e) {
      if (Connections.replyCode(e) == refusal) {
        return false;
      }
      throw e;
    }
  }

  void declare(ExchangeDefinition one) throws IOException {
    channel()
        .exchangeDeclare(
            one.name(),
            one.type(),
            one.durable(),
            one.autoDelete(),
            one.internal(),
            one.arguments());
  }

  void declare(NewQueue one) throws IOException {
    channel()
        .queueDeclare(
            one.name(), one.durable(), one.exclusive(), one.autoDelete(), one.arguments());
  }

  void deleteExchange(String name) throws IOException {
    channel().exchangeDelete(name);
  }

  void deleteQueue(String name) throws IOException {
    channel().queueDelete(name);
  }

  /** Leaves a queue that has a consumer or a message. */
  void deleteQueueIfIdle(String name) throws IOException {
    succeeds(AMQP.PRECONDITION_FAILED, own -> own.queueDelete(name, true, true));
  }

  /** One round trip for all: the reply to the last one confirms those before it. */
  void bind(Collection<BindingDefinition> bindings) throws IOException {
    Channel one = channel();
    for (Iterator<BindingDefinition> all = bindings.iterator(); all.hasNext(); ) {
      BindingDefinition next = all.next();
      if (next.toQueue()) {
        one.queueBind(next.destination(), next.source(), next.routingKey(), next.arguments());
      } else if (all.hasNext()) {
        one.exchangeBindNoWait(
            next.destination(), next.source(), next.routingKey(), next.arguments());
      } else {
        one.exchangeBind(next.destination(), next.source(), next.routingKey(), next.arguments());
      }
    }
  }

  void unbind(BindingDefinition one) throws IOException {
    channel().exchangeUnbind(one.destination(), one.source(), one.routingKey(), one.arguments());
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.abort();
    }
  }
}
