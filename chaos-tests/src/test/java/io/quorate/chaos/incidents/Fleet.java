package io.quorate.chaos.incidents;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.client.impl.ForgivingExceptionHandler;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.load.Amqp;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;

/** Hosts that each consume a queue of their own, and reconnect at once, as in OpenStack. */
final class Fleet implements AutoCloseable {
  static final String EXCHANGE = "amq.fanout";
  private static final int TIMEOUT_MS = 5_000;

  private final int size;
  private final Map<Integer, Socket> sockets = new ConcurrentHashMap<>();
  private final Set<Integer> consuming = ConcurrentHashMap.newKeySet();
  private final Set<Integer> reached = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  Fleet(Cluster cluster, int size) {
    this.size = size;
    for (int i = 0; i < size; i++) {
      int host = i;
      Daemons.thread(() -> run(Amqp.factory(cluster, host % 3 + 1), host)).start();
    }
  }

  private void run(ConnectionFactory factory, int host) {
    factory.setConnectionTimeout(TIMEOUT_MS);
    factory.setHandshakeTimeout(TIMEOUT_MS);
    factory.setChannelRpcTimeout(TIMEOUT_MS);
    factory.setRequestedHeartbeat(0); // Each heartbeat would take another thread.
    factory.setExceptionHandler(
        new ForgivingExceptionHandler() {
          @Override
          protected void log(String message, Throwable e) {
            // The dropped sockets would fill the log with thousands of errors.
          }
        });
    factory.setSharedExecutor(Replay.THREADS);
    factory.setSocketConfigurator(socket -> sockets.put(host, socket));
    while (!isClosed) {
      try {
        Connection connection = factory.newConnection();
        try {
          consume(connection.createChannel(), host);
        } finally {
          connection.abort(TIMEOUT_MS);
        }
      } catch (IOException | TimeoutException | ShutdownSignalException e) {
        Await.pause(Duration.ofSeconds(1));
      }
    }
  }

  /** Returns when the consumer has ended. */
  private void consume(Channel channel, int host) throws IOException {
    String queue = "host-" + host;
    CompletableFuture<Object> end = new CompletableFuture<>();
    channel.addShutdownListener(end::complete);
    channel.queueDeclare(queue, false, false, true, Map.of());
    channel.queueBind(queue, EXCHANGE, "");
    channel.basicConsume(queue, true, (tag, delivery) -> reached.add(host), end::complete);
    consuming.add(host);
    end.join();
    consuming.remove(host);
  }

  boolean isConnected() {
    return consuming.size() == size;
  }

  int countReached() {
    return reached.size();
  }

  /** Closes all sockets without a word to the broker. */
  void dropSockets() throws IOException {
    consuming.clear();
    for (Socket socket : Map.copyOf(sockets).values()) {
      socket.close();
    }
  }

  @Override
  public void close() throws IOException {
    isClosed = true;
    dropSockets();
  }
}
