package io.quorate.chaos.load;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.load.BulkClient.Messages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Passes numbered messages through a queue of its own, until it is closed. */
public final class SideTraffic implements AutoCloseable {

  private static final String QUEUE = "side";

  private final CompletableFuture<Void> running;
  private volatile boolean isClosed;

  public SideTraffic(Cluster cluster, int node) throws Exception {
    declare(cluster, node, QUEUE);
    running = CompletableFuture.runAsync(() -> run(cluster, node));
  }

  /** Declares a queue at a node, and binds it as {@link BulkClient} needs it. */
  public static void declare(Cluster cluster, int node, String queue) throws Exception {
    try (Connection connection = Amqp.connect(cluster, node)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(queue, true, false, false, Map.of());
      channel.queueBind(queue, "amq.direct", queue);
    }
  }

  private void run(Cluster cluster, int node) {
    try {
      for (int first = 0; !isClosed; first += 1_000) {
        Messages messages = new Messages(first, 1_000, 100);
        BulkClient.publish(cluster, node, QUEUE, messages);
        BulkClient.consume(cluster, node, QUEUE, messages);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Fails if a message was lost or out of order. */
  @Override
  public void close() {
    isClosed = true;
    running.join();
  }
}
