package io.quorate.bridge.migration;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.bridge.Context;
import io.quorate.bridge.migration.Side.Counts;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.remote.Channels;
import io.quorate.bridge.remote.Connections;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Asks RabbitMQ's queues themselves for their messages and consumers: the figures of its management
 * API are seconds old. For one thread.
 */
final class Probes implements AutoCloseable {

  /** Other virtual hosts wait for their turn. */
  private static final long BUDGET_NANOS = 100_000_000;

  private static final long IDLE_NANOS = 20_000_000_000L;
  private static final int CLOSE_MS = 1_000;

  private record Line(Connection connection, long usedNanos) {}

  private final Context context;
  private final Rabbit rabbit;
  private final Map<String, Line> byVhost = new HashMap<>();
  private int current;

  Probes(Context context, Rabbit rabbit) {
    this.context = context;
    this.rabbit = rabbit;
  }

  /**
   * Asks the first queues of a list, at least one. A queue that is missing or down has no counts.
   */
  Map<String, Optional<Counts>> ask(String vhost, List<String> queues) throws IOException {
    return call(vhost, connection -> ask(connection, queues));
  }

  /** As {@link #ask(String, List)}, for all queues of the list. */
  Map<String, Optional<Counts>> askAll(String vhost, List<String> queues) throws IOException {
    Map<String, Optional<Counts>> all = new HashMap<>();
    while (all.size() < queues.size()) {
      all.putAll(ask(vhost, queues.subList(all.size(), queues.size())));
    }
    return all;
  }

  /** For a binding that the management API cannot express. */
  void bind(BindingDefinition binding) throws IOException {
    Optional<String> refusal = call(binding.vhost(), connection -> bind(connection, binding));
    if (refusal.isPresent()) {
      throw new RefusedException(RefusedException.Reason.UNAVAILABLE, refusal.get());
    }
  }

  private static Optional<String> bind(Connection connection, BindingDefinition one)
      throws IOException {
    try {
      Channels.attempt(
          connection,
          own ->
              one.toQueue()
                  ? own.queueBind(
                      one.destination(), one.source(), one.routingKey(), one.arguments())
                  : own.exchangeBind(
                      one.destination(), one.source(), one.routingKey(), one.arguments()));
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(Connections.reason(e));
    }
  }

  private <T> T call(String vhost, Connections.Task<T> task) throws IOException {
    Line line = byVhost.remove(vhost);
    Connection connection =
        line != null && line.connection().isOpen() ? line.connection() : connect(vhost);
    try {
      T result = task.run(connection);
      byVhost.put(vhost, new Line(connection, System.nanoTime()));
      return result;
    } catch (IOException | ShutdownSignalException e) {
      connection.abort(CLOSE_MS);
      throw new IOException("RabbitMQ does not reply: " + Connections.reason(e), e);
    }
  }

  /** To the first node that replies. */
  Connection connect(String vhost) throws IOException {
    List<BridgeUri> uris = rabbit.urisOf(vhost);
    for (int left = uris.size(); ; left--) {
      BridgeUri uri = uris.get(current);
      try {
        return context.connections().open(uri);
      } catch (IOException e) {
        current = (current + 1) % uris.size();
        if (left == 1) {
          throw new IOException("cannot connect to RabbitMQ at " + uri + ": " + e.getMessage(), e);
        }
      }
    }
  }

  void closeIdle() {
    close(IDLE_NANOS);
  }

  @Override
  public void close() {
    close(-1);
  }

  private void close(long idleNanos) {
    for (Map.Entry<String, Line> one : Map.copyOf(byVhost).entrySet()) {
      if (System.nanoTime() - one.getValue().usedNanos() > idleNanos) {
        byVhost.remove(one.getKey());
        one.getValue().connection().abort(CLOSE_MS);
      }
    }
  }

  private static Map<String, Optional<Counts>> ask(Connection connection, List<String> queues)
      throws IOException {
    Map<String, Optional<Counts>> counts = new HashMap<>();
    long start = System.nanoTime();
    Channel channel = Channels.open(connection);
    try {
      for (String queue : queues) {
        channel = channel.isOpen() ? channel : Channels.open(connection);
        counts.put(queue, ask(channel, queue));
        if (System.nanoTime() - start > BUDGET_NANOS) {
          break;
        }
      }
      return counts;
    } finally {
      channel.abort();
    }
  }

  private static Optional<Counts> ask(Channel channel, String queue) throws IOException {
    try {
      AMQP.Queue.DeclareOk ok = channel.queueDeclarePassive(queue);
      return Optional.of(new Counts(ok.getMessageCount(), ok.getConsumerCount()));
    } catch (IOException e) {
      if (Connections.replyCode(e) != 0) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
