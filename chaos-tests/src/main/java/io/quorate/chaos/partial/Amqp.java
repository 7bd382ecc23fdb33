package io.quorate.chaos.partial;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Daemons;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/** Connections and declarations that mean the same to both brokers. */
final class Amqp {

  private static final int TIMEOUT_MS = 60_000;

  private Amqp() {}

  static ConnectionFactory factory(Cluster cluster, int node) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost(cluster.host(node));
    factory.setPort(cluster.amqpPort(node));
    factory.setAutomaticRecoveryEnabled(false);
    factory.setHandshakeTimeout(TIMEOUT_MS);
    factory.setChannelRpcTimeout(TIMEOUT_MS);
    factory.setThreadFactory(Daemons::thread);
    return factory;
  }

  static Channel channel(Cluster cluster, int node) throws IOException, TimeoutException {
    return factory(cluster, node).newConnection().createChannel();
  }

  /** Declares a replicated queue. In both brokers the node of the channel leads it. */
  static void declare(Channel channel, String queue) throws IOException {
    channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", "quorum"));
  }

  static void declareStream(Channel channel, String stream) throws IOException {
    channel.queueDeclare(stream, true, false, false, Map.of("x-queue-type", "stream"));
  }

  /** Closes a connection without waiting long for a node that may hang. */
  static void abort(Connection connection) {
    connection.abort(500);
  }
}
