package io.quorate.chaos.partial;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;

/**
 * A client that publishes numbered messages with confirms and consumes them again. It knows which
 * confirmed messages have not arrived. Thread-safe, but only one thread may publish.
 */
final class Traffic implements AutoCloseable {

  private static final int PREFETCH = 500;
  private static final int ACK_BATCH = 100;

  /**
   * Where messages go.
   *
   * @param exchange empty for the default exchange
   * @param queue one of the queues that receive them
   */
  record Route(String exchange, String queue, boolean isStream) {
    Route(String exchange, String queue) {
      this(exchange, queue, false);
    }
  }

  private final Cluster cluster;
  private final int node;
  private final boolean isBulk;
  private final Route route;
  private final Channel publisher;
  private volatile Channel consumer;

  // Guarded by this.
  private final NavigableMap<Long, Integer> unconfirmed = new TreeMap<>();
  private final BitSet confirmed = new BitSet();
  private final BitSet received = new BitSet();
  private long confirms;
  private long deliveries;
  private int next;

  /**
   * The consumer has its own connection, which flow control does not pause.
   *
   * @param isBulk whether acks are sent in batches
   */
  Traffic(Cluster cluster, int node, Route route, boolean isBulk)
      throws IOException, TimeoutException {
    this.cluster = cluster;
    this.node = node;
    this.isBulk = isBulk;
    this.route = route;
    publisher = Amqp.channel(cluster, node);
    publisher.confirmSelect();
    publisher.addConfirmListener(
        (tag, multiple) -> settle(tag, multiple, true),
        (tag, multiple) -> settle(tag, multiple, false));
    consumer = subscribe();
  }

  /** Messages stay in the queue until {@link #consume}. */
  void stopConsuming() {
    Amqp.abort(consumer.getConnection());
  }

  void consume() throws IOException, TimeoutException {
    consumer = subscribe();
  }

  private Channel subscribe() throws IOException, TimeoutException {
    Channel channel = Amqp.channel(cluster, node);
    channel.basicQos(PREFETCH);
    channel.basicConsume(
        route.queue(),
        false,
        route.isStream() ? Map.of("x-stream-offset", "first") : Map.of(),
        (name, delivery) -> {
          long tag = delivery.getEnvelope().getDeliveryTag();
          receive(ByteBuffer.wrap(delivery.getBody()).getInt());
          if (!isBulk || tag % ACK_BATCH == 0) {
            channel.basicAck(tag, true);
          }
        },
        name -> {});
    return channel;
  }

  private synchronized void settle(long tag, boolean multiple, boolean isConfirm) {
    NavigableMap<Long, Integer> settled = unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
    if (isConfirm) {
      settled.values().forEach(confirmed::set);
      confirms += settled.size();
    }
    settled.clear();
    notifyAll();
  }

  private synchronized void receive(int number) {
    received.set(number);
    deliveries++;
    notifyAll();
  }

  /** Publishes the next message, and returns its number. Waits while the broker does not read. */
  int publish(int bytes) throws IOException {
    int number;
    synchronized (this) {
      number = next++;
      unconfirmed.put(publisher.getNextPublishSeqNo(), number);
    }
    publisher.basicPublish(
        route.exchange(),
        route.queue(),
        MessageProperties.MINIMAL_PERSISTENT_BASIC,
        ByteBuffer.allocate(bytes).putInt(number).array());
    return number;
  }

  /** Waits until fewer messages than this lack an answer. */
  synchronized void awaitWindow(int messages) throws InterruptedException {
    while (unconfirmed.size() >= messages) {
      wait();
    }
  }

  /** Waits until the consumer is fewer messages than this behind the confirms. */
  synchronized void awaitBacklogBelow(int messages) throws InterruptedException {
    while (confirms - deliveries >= messages) {
      wait();
    }
  }

  /** Waits for the answer to the latest message and its delivery. Returns false if refused. */
  synchronized boolean awaitRoundTrip(int number) throws InterruptedException {
    awaitWindow(1);
    while (confirmed.get(number) && !received.get(number)) {
      wait();
    }
    return confirmed.get(number);
  }

  synchronized long confirms() {
    return confirms;
  }

  private synchronized int missing() {
    BitSet missing = (BitSet) confirmed.clone();
    missing.andNot(received);
    return missing.cardinality();
  }

  /**
   * Returns how many confirmed messages have not arrived, once nothing has arrived for some time.
   */
  int awaitLoss(Duration quiet) {
    int missing = missing();
    while (missing > 0) {
      int before = missing;
      if (!Await.isTrueWithin(quiet, () -> missing() != before)) {
        break;
      }
      missing = missing();
    }
    return missing;
  }

  @Override
  public void close() {
    Amqp.abort(publisher.getConnection());
    stopConsuming();
  }
}
