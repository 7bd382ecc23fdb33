package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An application whose clients can be pointed at another broker one by one. Two publishers send 100
 * messages a second each, or as many as {@code -Dmigration.rate} says. Two workers compete for
 * orders, and retry every twentieth through a queue with a time to live. Events fan out to two
 * queues.
 */
final class MovingShop implements AutoCloseable {

  private static final int BATCH = 10;
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long BATCH_NANOS =
      SECOND_NANOS * BATCH / Integer.getInteger("migration.rate", 100);

  private final String vhost;
  private final Map<String, Client> clients = new LinkedHashMap<>();
  private final Set<Long> retried = ConcurrentHashMap.newKeySet();
  private final Set<String> wrongKeys = ConcurrentHashMap.newKeySet();
  private final AtomicLong duplicates = new AtomicLong();
  private final List<Consumer> consumers = new ArrayList<>();
  private final List<Publisher> publishers = new ArrayList<>();

  MovingShop(String vhost, ManagedBroker broker) throws Exception {
    this.vhost = vhost;
    try (Connection connection = broker.connect(vhost)) {
      Channel channel = connection.createChannel();
      channel.exchangeDeclare("orders", "topic", true);
      channel.exchangeDeclare("retries", "fanout", true);
      channel.exchangeDeclare("events", "fanout", true);
      declare(channel, "work", "orders", deadLetters("retries"));
      Map<String, Object> waiting = deadLetters("orders");
      waiting.put("x-message-ttl", 300);
      declare(channel, "retry", "retries", waiting);
      declare(channel, "audit", "events", Map.of());
      declare(channel, "mail", "events", Map.of("x-queue-type", "quorum"));
    }
    Publisher orders = new Publisher("orders");
    Publisher events = new Publisher("events");
    Set<Long> worked = ConcurrentHashMap.newKeySet();
    publishers.addAll(List.of(orders, events));
    consumers.add(new Consumer("worker-1", "work", orders, worked));
    consumers.add(new Consumer("worker-2", "work", orders, worked));
    consumers.add(new Consumer("audit", "audit", events, ConcurrentHashMap.newKeySet()));
    consumers.add(new Consumer("mail", "mail", events, ConcurrentHashMap.newKeySet()));
    for (Client client : clients.values()) {
      client.target = broker;
      client.thread.start();
    }
  }

  /** Otherwise RabbitMQ itself can lose dead letters when it is killed. */
  private static Map<String, Object> deadLetters(String exchange) {
    return new LinkedHashMap<>(
        Map.of(
            "x-queue-type", "quorum",
            "x-dead-letter-exchange", exchange,
            "x-dead-letter-strategy", "at-least-once",
            "x-overflow", "reject-publish"));
  }

  private static void declare(
      Channel channel, String queue, String exchange, Map<String, Object> arguments)
      throws IOException {
    channel.queueDeclare(queue, true, false, false, arguments);
    channel.queueBind(queue, exchange, "*.new");
  }

  void move(String client, ManagedBroker to) {
    clients.get(client).target = to;
  }

  /**
   * The clients that have not had 100 confirms or deliveries since a time, where they are to be.
   */
  List<String> stalled(Map<String, Long> since) {
    return clients.values().stream()
        .filter(one -> one.present != one.target || one.progress - since.get(one.name) < 100)
        .map(one -> one.name)
        .toList();
  }

  Map<String, Long> progress() {
    Map<String, Long> all = new LinkedHashMap<>();
    clients.forEach((name, client) -> all.put(name, client.progress));
    return all;
  }

  /**
   * The longest time that each client has waited on an open connection. A consumer does not wait
   * for a publisher whose broker is dead.
   */
  Map<String, Long> longestWaitsMs() {
    Map<String, Long> all = new LinkedHashMap<>();
    clients.forEach((name, client) -> all.put(name, client.longestWaitNanos / 1_000_000));
    return all;
  }

  void stopPublishing() throws InterruptedException {
    for (Publisher publisher : publishers) {
      publisher.stop();
    }
  }

  /** The number of confirmed messages that have not been handled, by queue. */
  Map<String, Integer> missing() {
    Map<String, Integer> missing = new LinkedHashMap<>();
    for (Consumer consumer : consumers) {
      Set<Long> left = new HashSet<>(consumer.feed.confirmed);
      left.removeAll(consumer.handled);
      if (!left.isEmpty()) {
        missing.put(consumer.queue, left.size());
      }
    }
    return missing;
  }

  Set<String> wrongKeys() {
    return wrongKeys;
  }

  String summary() {
    return "%d confirmed, %d retried, %d duplicates"
        .formatted(
            publishers.stream().mapToInt(one -> one.confirmed.size()).sum(),
            retried.size(),
            duplicates.get());
  }

  @Override
  public void close() throws InterruptedException {
    for (Client client : clients.values()) {
      client.stop();
    }
  }

  private abstract class Client {
    final String name;
    final Thread thread = new Thread(this::run);
    volatile @Nullable ManagedBroker target;
    volatile @Nullable ManagedBroker present;
    volatile long progress;
    volatile long longestWaitNanos;

    /** When it was last without a broker, other than by its own move. */
    volatile long cutOffNanos = System.nanoTime();

    private volatile boolean isStopped;
    long sinceNanos;

    Client(String name) {
      this.name = name;
      clients.put(name, this);
    }

    abstract void open(Channel channel) throws IOException;

    /** Returns soon. */
    abstract void work(Channel channel) throws IOException, InterruptedException, TimeoutException;

    void onProgress(int messages, long notBeforeNanos) {
      long now = System.nanoTime();
      longestWaitNanos = Math.max(longestWaitNanos, now - Math.max(sinceNanos, notBeforeNanos));
      sinceNanos = now;
      progress += messages;
    }

    private void run() {
      try {
        while (!isStopped) {
          if (!serve(target)) {
            cutOffNanos = System.nanoTime();
            Thread.sleep(100);
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /** Returns false if the connection has failed. */
    private boolean serve(ManagedBroker broker) throws InterruptedException {
      Connection connection = null;
      try {
        connection = broker.connect(vhost);
        Channel channel = connection.createChannel();
        open(channel);
        sinceNanos = System.nanoTime();
        present = broker;
        while (!isStopped && target == broker && channel.isOpen()) {
          work(channel);
        }
        return channel.isOpen();
      } catch (IOException | TimeoutException | ShutdownSignalException e) {
        return false;
      } finally {
        present = null;
        if (connection != null) {
          connection.abort(5_000);
        }
      }
    }

    void stop() throws InterruptedException {
      isStopped = true;
      thread.join();
    }
  }

  private final class Publisher extends Client {
    final Set<Long> confirmed = ConcurrentHashMap.newKeySet();
    private long next;
    private long dueNanos = System.nanoTime();

    Publisher(String exchange) {
      super(exchange);
    }

    @Override
    void open(Channel channel) throws IOException {
      channel.confirmSelect();
    }

    @Override
    void work(Channel channel) throws IOException, InterruptedException, TimeoutException {
      // After a pause it catches up for at most a second.
      dueNanos = Math.max(dueNanos + BATCH_NANOS, System.nanoTime() - SECOND_NANOS);
      TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
      for (long id = next; id < next + BATCH; id++) {
        byte[] body = Long.toString(id).getBytes(UTF_8);
        channel.basicPublish(name, name + ".new", MessageProperties.PERSISTENT_BASIC, body);
      }
      if (channel.waitForConfirms(60_000)) {
        for (int i = 0; i < BATCH; i++) {
          confirmed.add(next++);
        }
        onProgress(BATCH, sinceNanos);
      }
    }
  }

  private final class Consumer extends Client {
    final String queue;
    final Publisher feed;
    final Set<Long> handled;
    private BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();

    Consumer(String name, String queue, Publisher feed, Set<Long> handled) {
      super(name);
      this.queue = queue;
      this.feed = feed;
      this.handled = handled;
    }

    @Override
    void open(Channel channel) throws IOException {
      BlockingQueue<Delivery> ofChannel = new LinkedBlockingQueue<>();
      deliveries = ofChannel;
      channel.basicQos(100);
      channel.basicConsume(queue, false, (tag, delivery) -> ofChannel.add(delivery), tag -> {});
    }

    @Override
    void work(Channel channel) throws IOException, InterruptedException {
      Delivery delivery = deliveries.poll(50, TimeUnit.MILLISECONDS);
      if (delivery == null) {
        return;
      }
      onProgress(1, feed.cutOffNanos);
      long id = Long.parseLong(new String(delivery.getBody(), UTF_8));
      long tag = delivery.getEnvelope().getDeliveryTag();
      if (!delivery.getEnvelope().getRoutingKey().equals(feed.name + ".new")) {
        wrongKeys.add(delivery.getEnvelope().getRoutingKey());
      }
      if (queue.equals("work") && id % 20 == 0 && retried.add(id)) {
        channel.basicReject(tag, false);
        return;
      }
      if (!handled.add(id)) {
        duplicates.incrementAndGet();
      }
      channel.basicAck(tag, false);
    }
  }
}
