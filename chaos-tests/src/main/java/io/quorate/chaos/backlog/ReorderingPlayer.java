package io.quorate.chaos.backlog;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.quorate.chaos.backlog.Reordering.Kind;
import io.quorate.chaos.backlog.judge.Evidence;
import io.quorate.chaos.backlog.judge.OrderBook;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.AdminApi.AdminException;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Plays one {@link Reordering}. Its clients use a node that stays up, and one consumer acks. */
public final class ReorderingPlayer {
  private static final int BODY_BYTES = 2 << 10;
  private static final int LARGE_BODY_BYTES = (16 << 20) + 12_345;
  private static final int BATCH = 250;
  private static final int PRIORITIES = 10;

  /** Most messages have left the memory when the first ones are due. */
  private static final int LEAST_WAIT_MS = 4_000;

  private static final int MOST_WAIT_MS = 10_000;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private final Cluster cluster;
  private final Evidence evidence;
  private final Consumer<String> log;
  private final String name;
  private final Reordering incident;
  private final OrderBook book;

  /** The queue from which the messages are consumed. */
  private final String target;

  /** The name is also that of the incident's queue. */
  public ReorderingPlayer(
      Cluster cluster, Evidence evidence, Consumer<String> log, String name, Reordering incident) {
    this.cluster = cluster;
    this.evidence = evidence;
    this.log = log;
    this.name = name;
    this.incident = incident;
    this.target = incident.kind() == Kind.OWN_TIMES_TO_LIVE ? name + "-work" : name;
    this.book = new OrderBook(name, promisedOrder());
    evidence.orders().add(book);
  }

  private OrderBook.Order promisedOrder() {
    return switch (incident.kind()) {
      // A dead letter that is forwarded again can be overtaken.
      case OWN_TIMES_TO_LIVE ->
          incident.isLeaderKilled() ? OrderBook.Order.NONE : OrderBook.Order.BY_TIME;
      case OWN_DELAYS -> OrderBook.Order.BY_TIME;
      case PRIORITIES, GREEDY_CONSUMER -> OrderBook.Order.BY_PRIORITY;
    };
  }

  /** Returns whether the incident was played to its end. If not, the evidence says why. */
  public boolean play() {
    log.accept(name + ": " + incident);
    return Attempt.run(evidence, name, this::playSteps);
  }

  private void playSteps()
      throws IOException, TimeoutException, InterruptedException, AdminException {
    int leader = declare();
    int clientNode = leader % cluster.nodes().size() + 1;
    AdminApi admin = cluster.admin(clientNode);
    admin.allowBodies(LARGE_BODY_BYTES);
    Connection connection = BookedClient.connect(cluster, clientNode, socket -> {});
    try {
      boolean hasTimes =
          incident.kind() == Kind.OWN_TIMES_TO_LIVE || incident.kind() == Kind.OWN_DELAYS;
      if (hasTimes) { // only a consumer that is there can get a message too early
        consume(connection.createChannel());
      }
      publish(connection.createChannel());
      if (incident.kind() == Kind.GREEDY_CONSUMER) {
        holdAndDie(clientNode, admin);
      }
      if (!hasTimes) {
        consume(connection.createChannel());
      }
      if (incident.isLeaderKilled() && awaitArrival(incident.messages() / 3)) {
        book.onLeaderKilled();
        cluster.kill(leader);
        log.accept("node " + leader + ", which led the queue, is killed");
      }
      if (awaitArrival(incident.messages())) {
        Await.until(target + " is empty", LIMIT, () -> admin.queue(target).isEmpty());
      }
      book.onDrained();
    } finally {
      connection.abort(5_000);
    }
    log.accept("%d of %d messages have arrived".formatted(book.arrived(), incident.messages()));
    List<Integer> absent =
        cluster.isRunning(leader) || !incident.isLeaderKilled() ? List.of() : List.of(leader);
    absent.forEach(cluster::start);
    evidence
        .recoveries()
        .addAll(
            RecoveryWatch.watch(
                cluster, admin, name + " (" + incident.kind() + ")", absent, List.of()));
  }

  /** Returns the node that leads the queue. */
  private int declare() throws IOException, TimeoutException, AdminException {
    Map<String, Object> arguments =
        switch (incident.kind()) {
          case OWN_TIMES_TO_LIVE ->
              Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", target);
          case PRIORITIES -> Map.of("x-max-priority", PRIORITIES - 1);
          case OWN_DELAYS, GREEDY_CONSUMER -> Map.of();
        };
    try (Connection connection = BookedClient.connect(cluster, incident.node(), socket -> {})) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(name, true, false, false, arguments);
      if (!target.equals(name)) {
        channel.queueDeclare(target, true, false, false, Map.of());
      }
    }
    AdminApi admin = cluster.admin(incident.node());
    Await.until(name + " has a leader", LIMIT, () -> admin.queue(name).leader() > 0);
    return admin.queue(name).leader();
  }

  private void publish(Channel channel) throws IOException, InterruptedException, TimeoutException {
    SplittableRandom random = new SplittableRandom(incident.seed());
    channel.confirmSelect();
    for (int number = 0; number < incident.messages(); number++) {
      BasicProperties.Builder properties = new BasicProperties.Builder().deliveryMode(2);
      int waitMs = 0;
      int priority = 0;
      switch (incident.kind()) {
        case OWN_TIMES_TO_LIVE -> {
          waitMs = random.nextInt(LEAST_WAIT_MS, MOST_WAIT_MS);
          properties.expiration(String.valueOf(waitMs));
        }
        case OWN_DELAYS -> {
          waitMs = random.nextInt(LEAST_WAIT_MS, MOST_WAIT_MS);
          properties.headers(Map.of("x-delay", waitMs));
        }
        case PRIORITIES -> {
          priority = random.nextInt(PRIORITIES);
          properties.priority(priority);
        }
        case GREEDY_CONSUMER -> {}
      }
      book.onSent(System.currentTimeMillis(), waitMs, priority);
      channel.basicPublish(
          "", name, properties.build(), BookedClient.body(number, bytesOf(number)));
      if (number % BATCH == BATCH - 1 || number == incident.messages() - 1) {
        channel.waitForConfirmsOrDie(LIMIT.toMillis());
        book.onAllConfirmed(System.currentTimeMillis());
      }
    }
  }

  private void holdAndDie(int node, AdminApi admin) throws IOException, TimeoutException {
    CompletableFuture<Socket> socket = new CompletableFuture<>();
    Connection connection = BookedClient.connect(cluster, node, socket::complete);
    try {
      connection
          .createChannel()
          .basicConsume(name, (tag, delivery) -> book.onHeld(numberOf(delivery)), tag -> {});
      Await.until(
          "the greedy consumer has all messages", LIMIT, () -> book.held() == incident.messages());
      socket.join().close();
    } finally {
      connection.abort(5_000);
    }
    // A consumer that came during the requeue could get the messages in any order.
    if (!Await.isTrueWithin(
        LIMIT,
        () ->
            admin.queue(name).unacked() == 0 && admin.queue(name).ready() >= incident.messages())) {
      throw new IOException(
          name + ": expected all messages of the dead consumer to be ready again");
    }
    log.accept("the greedy consumer has died with %d messages".formatted(book.held()));
  }

  private void consume(Channel channel) throws IOException {
    channel.basicQos(BATCH);
    channel.basicConsume(
        target,
        (tag, delivery) -> {
          book.onDelivered(
              numberOf(delivery), System.currentTimeMillis(), delivery.getEnvelope().isRedeliver());
          channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
        },
        tag -> {});
  }

  private int bytesOf(int number) {
    return number == incident.largeMessage() ? LARGE_BODY_BYTES : BODY_BYTES;
  }

  private int numberOf(Delivery delivery) {
    byte[] body = delivery.getBody();
    return body.length < Integer.BYTES
        ? -1
        : BookedClient.numberOf(body, bytesOf(ByteBuffer.wrap(body).getInt()));
  }

  /** The judge names those that have not come in time. */
  private boolean awaitArrival(int count) {
    return Await.isTrueWithin(LIMIT, () -> book.arrived() >= count);
  }
}
