package io.quorate.chaos.backlog;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.client.SocketConfigurator;
import io.quorate.chaos.backlog.judge.QueueBook;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Daemons;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One connection, which publishes and takes large numbered messages and notes them in the books.
 */
final class BookedClient implements AutoCloseable {
  static final int BODY_BYTES = 64 << 10;
  static final int BATCH = 16;

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** A queue gets at most 16 MiB a second, so that an alarm comes before the disk is full. */
  private static final Duration BATCH_TIME = Duration.ofMillis(63);

  private static final byte[] NOISE = new byte[2 * BODY_BYTES];

  static {
    new Random(1).nextBytes(NOISE);
  }

  private final CompletableFuture<Socket> socket = new CompletableFuture<>();
  private final Connection connection;
  private final Channel channel;
  private volatile boolean hasLeftAtAlarm;

  BookedClient(Cluster cluster, int node) throws IOException, TimeoutException {
    connection = connect(cluster, node, socket::complete);
    channel = connection.createChannel();
    channel.confirmSelect();
    channel.basicQos(2 * BATCH);
  }

  /** Opens a connection that does not recover by itself, and passes its socket. */
  static Connection connect(Cluster cluster, int node, SocketConfigurator onSocket)
      throws IOException, TimeoutException {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost(cluster.host(node));
    factory.setPort(cluster.amqpPort(node));
    factory.setAutomaticRecoveryEnabled(false);
    factory.setHandshakeTimeout((int) PATIENCE.toMillis());
    factory.setChannelRpcTimeout((int) PATIENCE.toMillis());
    factory.setThreadFactory(Daemons::thread);
    factory.setSocketConfigurator(factory.getSocketConfigurator().andThen(onSocket));
    return factory.newConnection();
  }

  void declare(String exchange, QueueBook queue) throws IOException {
    channel.exchangeDeclare(exchange, "fanout", true);
    channel.queueDeclare(queue.name(), true, false, false, Map.of());
    channel.queueBind(queue.name(), exchange, "");
  }

  /** Makes the client give up its connection when a disk alarm blocks it. */
  void leaveAtDiskAlarm() {
    connection.addBlockedListener(
        reason -> {
          if (reason.contains("disk")) {
            hasLeftAtAlarm = true;
            cutSocket();
          }
        },
        () -> {});
  }

  boolean hasLeftAtAlarm() {
    return hasLeftAtAlarm;
  }

  /** Publishes a batch to the exchange of these queues, and waits for its confirms. */
  void publishBatch(String exchange, List<QueueBook> queues)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    int first = queues.get(0).sent();
    queues.forEach(queue -> queue.onSent(BATCH));
    CompletableFuture<Void> deadline =
        CompletableFuture.runAsync(
            this::cutSocket,
            CompletableFuture.delayedExecutor(PATIENCE.toSeconds(), TimeUnit.SECONDS));
    try {
      for (int number = first; number < first + BATCH; number++) {
        channel.basicPublish(
            exchange, "", MessageProperties.MINIMAL_PERSISTENT_BASIC, body(number, BODY_BYTES));
      }
      channel.waitForConfirmsOrDie();
      queues.forEach(queue -> queue.onConfirmed(BATCH));
    } catch (IOException | ShutdownSignalException e) {
      if (!hasLeftAtAlarm) {
        throw new IOException(
            "%s: expected confirms within %d s, got %s"
                .formatted(exchange, PATIENCE.toSeconds(), e),
            e);
      }
    } finally {
      deadline.cancel(false);
    }
    Await.pause(BATCH_TIME.multipliedBy(queues.size()).minusNanos(System.nanoTime() - began));
  }

  /** Consumes until at most so many messages are ready, and acks all that it has got. */
  void consumeDownTo(QueueBook queue, int length) throws IOException {
    BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    CompletableFuture<String> cancelled = new CompletableFuture<>();
    String tag =
        channel.basicConsume(
            queue.name(),
            new DefaultConsumer(channel) {
              @Override
              public void handleDelivery(
                  String consumer, Envelope envelope, BasicProperties properties, byte[] body) {
                deliveries.add(new Delivery(envelope, properties, body));
              }

              @Override
              public void handleCancelOk(String consumer) {
                cancelled.complete(consumer);
              }
            });
    while (channel.messageCount(queue.name()) > length) {
      if (!Await.isTrueWithin(PATIENCE, () -> !deliveries.isEmpty())) {
        throw new IOException(queue.name() + " has ready messages, and delivers none");
      }
      ackAll(queue, deliveries);
    }
    channel.basicCancel(tag);
    cancelled.join();
    ackAll(queue, deliveries);
    channel.messageCount(queue.name()); // The answer makes the acks certain.
  }

  private void ackAll(QueueBook queue, BlockingQueue<Delivery> deliveries) throws IOException {
    List<Delivery> taken = new ArrayList<>();
    deliveries.drainTo(taken);
    for (Delivery delivery : taken) {
      int number = numberOf(delivery.getBody(), BODY_BYTES);
      if (number >= 0) {
        queue.onDelivered(number, delivery.getEnvelope().isRedeliver());
      } else {
        queue.onDamaged();
      }
    }
    if (!taken.isEmpty()) {
      channel.basicAck(taken.get(taken.size() - 1).getEnvelope().getDeliveryTag(), true);
    }
  }

  void purge(QueueBook queue) throws IOException {
    queue.onPurged(channel.queuePurge(queue.name()).getMessageCount());
  }

  void makeMistake(Incident.Mistake mistake, QueueBook queue) throws IOException {
    switch (mistake) {
      case PURGE -> channel.queuePurge(queue.name());
      case DELETION -> channel.queueDelete(queue.name());
    }
  }

  /** Returns -1 for a damaged body. */
  static int numberOf(byte[] body, int bytes) {
    int number = body.length == bytes ? ByteBuffer.wrap(body).getInt() : -1;
    return number >= 0 && Arrays.equals(body, body(number, bytes)) ? number : -1;
  }

  static byte[] body(int number, int bytes) {
    ByteBuffer body = ByteBuffer.allocate(bytes).putInt(number);
    for (int piece = number; body.hasRemaining(); piece++) {
      body.put(NOISE, piece % BODY_BYTES, Math.min(body.remaining(), BODY_BYTES));
    }
    return body.array();
  }

  /** Nothing else ends a write to a node that has stopped reading. */
  private void cutSocket() {
    try {
      socket.join().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    connection.abort(5_000);
  }
}
