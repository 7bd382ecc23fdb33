package io.quorate.chaos.limits;

import static io.quorate.chaos.limits.Protocol.AMQP_091;
import static io.quorate.chaos.limits.Protocol.AMQP_10;
import static io.quorate.chaos.limits.Protocol.MESSAGING;
import static io.quorate.chaos.limits.Protocol.MQTT_5;
import static io.quorate.chaos.limits.Protocol.QUEUEING;
import static io.quorate.chaos.limits.Protocol.STOMP_12;
import static io.quorate.chaos.limits.Protocol.STREAMS;
import static io.quorate.chaos.limits.Protocol.TRANSACTED;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Method;
import io.quorate.chaos.cluster.Await;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The loads for the limits of publishers and consumers. */
final class MessageLoads {

  /** That a client of AMQP 0-9-1 can set. */
  private static final int LARGEST_PREFETCH = 65_535;

  static final List<Load<?>> ALL =
      List.of(
          Load.of(
              "message-size", "size of a message body", MESSAGING, MessageLoads::largestMessage),
          Load.of(
              "message-targets",
              "a message together with the ids",
              QUEUEING,
              MessageLoads::manyTargets),
          Load.of(
              "purge",
              "unacknowledged messages of a queue that is purged",
              List.of(AMQP_091),
              MessageLoads::purge),
          Load.of(
              "unconfirmed",
              "bytes published but not yet",
              MESSAGING,
              cell ->
                  cell.publishEach(
                      Cell.below(cell.row.setting("amqp.unconfirmed-bytes")), 64 << 10)),
          Load.of(
              "shard-work",
              "work that waits for a shard",
              MESSAGING,
              cell -> cell.publishEach(Math.max(15 << 10, cell.share(cell.row.figure(1))), 1_000)),
          Load.<ChannelClient>of(
              "partial-messages",
              "partly received messages",
              List.of(AMQP_091, AMQP_10),
              MessageLoads::partialMessages),
          Load.of(
              "transaction",
              "one [transaction]",
              TRANSACTED,
              cell -> transact(cell, 1, cell.row.figure(0))),
          Load.of(
              "open-transactions",
              "open transactions of a connection",
              TRANSACTED,
              cell -> transact(cell, 4, cell.row.setting("amqp.transaction-bytes"))),
          Load.of(
              "queued-methods",
              "AMQP methods that a client has sent",
              List.of(AMQP_091),
              MessageLoads::queuedMethods),
          Load.of(
              "delivery-window",
              "deliveries on their way",
              MESSAGING,
              MessageLoads::deliveryWindow),
          Load.of(
              "unacked", "unacknowledged messages of a consumer", QUEUEING, MessageLoads::unacked),
          Load.of(
              "shard-unacked",
              "unacknowledged messages of a shard",
              TRANSACTED,
              MessageLoads::unackedOfShard),
          Load.of(
              "consumers",
              "consumers and subscriptions of a node",
              List.of(AMQP_091, AMQP_10, STOMP_12, STREAMS),
              MessageLoads::consumers),
          Load.of(
              "unsent",
              "bytes that the node has for a client",
              List.of(AMQP_091),
              MessageLoads::unreadReturns),
          Load.of(
              "send-timeout",
              "time in which a client reads nothing",
              MESSAGING,
              cell -> readLate(cell, 32, 256 << 10, cell.row.setting("amqp.send-timeout") - 5)),
          Load.of(
              "forward-keys",
              "exchanges that a message passes",
              QUEUEING,
              MessageLoads::forwardKeys));

  private MessageLoads() {}

  static void largestMessage(Cell<MessagingClient> cell) {
    int size =
        Cell.below(
            Row.defaultOf(
                cell.protocol.equals(STREAMS) ? "stream.frame-max" : "amqp.max-message-bytes"));
    cell.atOnce(client -> client.publish(1, size));
  }

  /**
   * The catalog of so small a node has no room for the queues whose ids would fill the last MiB.
   */
  private static void manyTargets(Cell<MessagingClient> cell) throws IOException {
    bindQueues(cell.assistant(), 1_000, Site.QUEUE, Map.of());
    largestMessage(cell);
  }

  /** Declares {@code q0}, {@code q1} and so on. */
  static void bindQueues(Amqp091Client client, int count, String key, Map<String, Object> arguments)
      throws IOException {
    client.callAll(count, i -> Amqp091Client.declaration("q" + i, arguments));
    client.callAll(count, i -> Amqp091Client.binding("q" + i, key));
  }

  /** Purges again and again while consumers take messages and ack none. */
  private static void purge(Cell<Amqp091Client> cell) throws IOException {
    int messages = cell.row.figure(0) / 100 * 98;
    int consumers = 1 + cell.share(messages) / LARGEST_PREFETCH;
    Amqp091Client feeder = cell.assistant();
    bindQueues(feeder, 1, "purged", Map.of());
    cell.atOnce(
        client -> {
          for (int i = 0; i < consumers; i++) {
            client.subscribe("q0", 0);
          }
          client.awaitAnswers();
        });
    cell.inBackground(client -> client.receive(Long.MAX_VALUE));
    // Once the shard delivers no more, each further purge is the same.
    for (int fullPurges = 0; fullPurges < 2; ) {
      feeder.publish("purged", messages / 40, Ledger.MIN_BODY);
      feeder.publish(1, 100);
      fullPurges += cell.site().ledger().deliveries.get() >= mostUnacked() ? 1 : 0;
      feeder.call(1, new AMQP.Queue.Purge.Builder().queue("q0").build());
    }
  }

  private static void partialMessages(Cell<ChannelClient> cell) {
    int size = Cell.below(Row.defaultOf("amqp.max-message-bytes"));
    cell.atOnce(
        client -> {
          List<Step> ends = new ArrayList<>();
          for (int i = 0; i < 4; i++) {
            ends.add(client.beginMessage(cell.site().ledger().newMessage(size, Site.QUEUE)));
          }
          for (Step end : ends) {
            end.run();
          }
        });
  }

  private static void transact(Cell<TransactedClient> cell, int transactions, int bytes) {
    cell.atOnce(client -> client.transact(transactions, 32, Cell.below(bytes / transactions / 32)));
  }

  private static void queuedMethods(Cell<Amqp091Client> cell) {
    int methods = cell.row.setting("amqp.queued-methods") - 1;
    String padding = "p".repeat(Cell.below(cell.row.setting("amqp.queued-bytes") / methods));
    Method declaration =
        new AMQP.Queue.Declare.Builder()
            .queue(Site.QUEUE)
            .passive()
            .arguments(Map.of("p", padding))
            .build();
    cell.atOnce(
        client -> {
          Bytes frame = Amqp091Client.method(1, declaration);
          for (int i = 0; i < methods; i++) {
            client.request(frame);
          }
          client.awaitAnswers();
        });
    cell.publishOneEach();
  }

  private static void deliveryWindow(Cell<MessagingClient> cell) throws IOException {
    int messages =
        (cell.protocol.equals(MQTT_5)
                ? Row.defaultOf("mqtt.prefetch")
                : cell.row.setting("amqp.prefetch-window"))
            - 1;
    readLate(
        cell, messages, Cell.below(cell.row.setting("amqp.prefetch-window-bytes") / messages), 1);
  }

  /** Each client gets all these messages, and begins to read after some seconds. */
  private static void readLate(Cell<MessagingClient> cell, int messages, int size, int seconds)
      throws IOException {
    Amqp091Client feeder = subscribeAll(cell);
    cell.prolong(Duration.ofSeconds(seconds));
    long readNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    List<Thread> readers =
        cell.inBackground(
            client -> {
              Await.pause(Duration.ofNanos(readNanos - System.nanoTime()));
              unlessDropped(() -> client.receive(messages));
            });
    feeder.publish(cell.protocol.equals(STREAMS) ? Site.STREAM : Site.QUEUE, messages, size);
    // They ack nothing, so together they can come to the limit of the shard.
    long most = cell.protocol.equals(STREAMS) ? Long.MAX_VALUE : mostUnacked();
    cell.await(
        () ->
            readers.stream().noneMatch(Thread::isAlive)
                || cell.site().ledger().deliveries.get() >= most);
  }

  /** A node that is short of memory closes a client that does not read, and cannot tell it why. */
  static void unlessDropped(Step step) throws IOException {
    try {
      step.run();
    } catch (EOFException | SocketException e) {
      throw new Refusal(e);
    }
  }

  private static void unacked(Cell<MessagingClient> cell) throws IOException {
    int messages =
        (cell.protocol.equals(MQTT_5) ? cell.row.setting("mqtt.prefetch") : LARGEST_PREFETCH) - 1;
    ackNothing(cell, messages);
  }

  private static void unackedOfShard(Cell<TransactedClient> cell) throws IOException {
    ackNothing(cell, Math.min(LARGEST_PREFETCH, cell.share(mostUnacked())));
  }

  /** Just below the limit. */
  private static int mostUnacked() {
    return Stage.HEAP / Row.beginning("unacknowledged messages of a shard").figure(0) - 100;
  }

  private static void ackNothing(Cell<? extends MessagingClient> cell, int messagesOfEach)
      throws IOException {
    Amqp091Client feeder = subscribeAll(cell);
    cell.inBackground(client -> client.receive(messagesOfEach));
    // What the shard cannot deliver any more only takes time.
    feeder.publish(Math.min(messagesOfEach, cell.share(4 * mostUnacked())), Ledger.MIN_BODY);
    long due = Math.min(mostUnacked(), (long) messagesOfEach * cell.count);
    cell.await(() -> cell.site().ledger().deliveries.get() >= due);
  }

  /** A session of AMQP 1.0 has 1,024 links, and a stream connection 256 subscriptions. */
  private static void consumers(Cell<MessagingClient> cell) {
    int ofEach = cell.share(Stage.HEAP / cell.row.figure(0) - 10);
    cell.publishOneEach();
    cell.atOnce(
        first -> {
          MessagingClient client = first;
          for (int i = 1; i <= ofEach; i++) {
            client.subscribe(client.target(), 1);
            if (i % 250 == 0) {
              client.awaitAnswers();
              client = cell.connect(cell.site());
              client.logIn();
            }
          }
          client.awaitAnswers();
        });
  }

  /** Gives each client a copy of all messages. Returns a client to publish them. */
  static Amqp091Client subscribeAll(Cell<? extends MessagingClient> cell) throws IOException {
    Amqp091Client feeder = cell.assistant();
    boolean needsQueues = TRANSACTED.contains(cell.protocol);
    bindQueues(feeder, needsQueues ? cell.count : 0, Site.QUEUE, Map.of());
    AtomicInteger next = new AtomicInteger();
    cell.atOnce(
        client -> {
          client.subscribe(needsQueues ? "q" + next.getAndIncrement() : client.target(), 0);
          client.awaitAnswers();
        });
    return feeder;
  }

  /** Deliveries pause early, so only returned messages fill the output of a connection. */
  private static void unreadReturns(Cell<Amqp091Client> cell) {
    int size = Cell.below(cell.row.setting("amqp.unsent-bytes") / 128);
    cell.atOnce(
        client -> {
          client.readsEarly = false;
          unlessDropped(() -> client.publish("nowhere", 127, size));
        });
    cell.publishOneEach();
  }

  private static void forwardKeys(Cell<MessagingClient> cell) throws IOException {
    int exchanges = cell.row.figure(0) - 2;
    Amqp091Client admin = cell.assistant();
    admin.callAll(
        exchanges,
        i -> new AMQP.Exchange.Declare.Builder().exchange("x" + i).type("topic").build());
    admin.callAll(
        exchanges,
        i ->
            new AMQP.Exchange.Bind.Builder()
                .source(i == 0 ? "amq.topic" : "x" + (i - 1))
                .destination("x" + i)
                .routingKey("#")
                .arguments(Map.of("x-forward-key", "{1}." + i))
                .build());
    admin.call(
        1,
        new AMQP.Queue.Bind.Builder()
            .queue(Site.QUEUE)
            .exchange("x" + (exchanges - 1))
            .routingKey("#")
            .build());
    admin.call(
        1,
        new AMQP.Queue.Unbind.Builder()
            .queue(Site.QUEUE)
            .exchange("amq.topic")
            .routingKey(Site.QUEUE)
            .build());
    cell.atOnce(client -> client.publish(3, 100));
  }
}
