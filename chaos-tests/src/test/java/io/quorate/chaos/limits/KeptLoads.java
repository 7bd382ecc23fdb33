package io.quorate.chaos.limits;

import static io.quorate.chaos.limits.Protocol.AMQP_091;
import static io.quorate.chaos.limits.Protocol.AMQP_10;
import static io.quorate.chaos.limits.Protocol.MQTT_5;
import static io.quorate.chaos.limits.Protocol.STOMP_12;
import static io.quorate.chaos.limits.Protocol.STREAMS;

import com.rabbitmq.client.AMQP;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The loads for what a node keeps for its clients beside their messages. */
final class KeptLoads {
  private static final String LINKS = "links of AMQP 1.0";

  static final List<Load<?>> ALL =
      List.of(
          Load.of("links", LINKS, List.of(AMQP_10), KeptLoads::links),
          Load.of("topic-aliases", LINKS, List.of(MQTT_5), KeptLoads::aliases),
          Load.of("wills", LINKS, List.of(MQTT_5), KeptLoads::wills),
          Load.<MessagingClient>of(
              "client-properties",
              "properties with which a client",
              List.of(AMQP_091, AMQP_10, STREAMS),
              KeptLoads::clientProperties),
          Load.of("arguments", "decoded arguments", List.of(AMQP_091), KeptLoads::arguments),
          Load.of("paused-groups", "[message groups]", List.of(AMQP_091), KeptLoads::pausedGroups),
          Load.of("unread-answers", "unread output of all", List.of(STOMP_12), KeptLoads::answers));

  private static final int OUTPUT_BUDGET = Stage.HEAP / 8;

  /** What a key or value counts beside its length. */
  private static final int VALUE_BYTES = 80;

  /** More than a link counts beside its name. */
  private static final int LINK_BYTES = 2 << 10;

  /** Fewer than a session has handles. */
  private static final int MAX_LINKS = 1_000;

  /** Fits into a text of MQTT, and into the headers of STOMP. */
  private static final int LONG_TEXT = 60_000;

  private KeptLoads() {}

  /** The client's own room is left for the link or the message that shows that it is served. */
  private static int room(Cell<?> cell) {
    return cell.share(OUTPUT_BUDGET);
  }

  private static void links(Cell<Amqp10Client> cell) {
    int links = Math.min(MAX_LINKS, room(cell) / LINK_BYTES);
    cell.atOnce(
        client -> {
          for (int i = 0; i < links; i++) {
            client.attachIdle(room(cell) / links - LINK_BYTES);
          }
        });
    cell.publishOneEach();
  }

  private static void aliases(Cell<MqttClient> cell) {
    int aliases = Row.defaultOf("mqtt.max-topic-aliases");
    Bytes topic = Bytes.letters(Math.min(LONG_TEXT, room(cell) / aliases - VALUE_BYTES));
    cell.atOnce(
        client -> {
          for (int alias = 1; alias <= aliases; alias++) {
            client.setAlias(alias, topic);
          }
          client.publish(1, 100);
        });
    cell.publishOneEach();
  }

  /** The wills also have many small properties. They are published when the cell ends. */
  private static void wills(Cell<MqttClient> cell) {
    Bytes property = MqttClient.userProperty(1);
    Bytes properties = new Bytes();
    while (properties.size() < LONG_TEXT) {
      properties.add(property);
    }
    String topic = "t".repeat(Math.min(LONG_TEXT, room(cell)));
    Bytes will = MqttClient.will(new Bytes().add(properties.toArray()), topic, "gone");
    cell.connectAll(cell.site(), client -> {});
    cell.atOnce(client -> client.logInWithWill(will));
    cell.publishOneEach();
  }

  private static void clientProperties(Cell<MessagingClient> cell) {
    int capabilities = 1 << 10;
    int count = (cell.row.figure(0) - capabilities) / (2 * VALUE_BYTES + "p00v".length());
    Map<String, String> description =
        IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "p" + i, i -> "v"));
    cell.connectAll(cell.site(), client -> client.description = description);
    cell.atOnce(Client::logIn);
    cell.publishOneEach();
  }

  /** Each method waits behind a binding. An empty table counts as two values. */
  private static void arguments(Cell<Amqp091Client> cell) throws IOException {
    int tables = Cell.below(cell.row.setting("amqp.queued-bytes")) / (2 * VALUE_BYTES);
    Bytes declaration =
        Amqp091Client.method(
            1,
            new AMQP.Queue.Declare.Builder()
                .queue(Site.QUEUE)
                .passive()
                .arguments(Map.of("p", Collections.nCopies(tables, Map.of())))
                .build());
    AtomicInteger keys = new AtomicInteger();
    cell.atOnce(
        client -> {
          client.ask(1, Amqp091Client.binding(Site.QUEUE, "k" + keys.incrementAndGet()));
          client.request(declaration);
          client.awaitAnswers();
        });
    cell.publishOneEach();
  }

  /** A worker is lost with one message of each group, so all groups wait for a retry at once. */
  private static void pausedGroups(Cell<Amqp091Client> cell) throws IOException {
    String queue = "retried";
    int groups = cell.row.figure(0) - 1;
    Amqp091Client worker = cell.assistant();
    worker.declare(
        queue,
        Map.of(
            "x-message-groups", true, "x-delayed-retry-type", "all", "x-delayed-retry-min", 2_000));
    worker.bind(queue, queue);
    for (int group = 1; group <= groups; group++) {
      worker.useProperties(
          new AMQP.BasicProperties.Builder().headers(Map.of("x-group", "g" + group)));
      Ledger.Message message = cell.site().ledger().newMessage(100, queue);
      worker.send(worker.register(message), message);
      worker.await(() -> worker.unconfirmed.size() < 500);
    }
    worker.await(worker.unconfirmed::isEmpty);
    worker.subscribe(queue, groups);
    worker.receive(groups);
    worker.close();
    cell.publishOneEach();
    cell.assistant().drain(queue);
  }

  /** No client reads before all have sent their requests. */
  private static void answers(Cell<StompClient> cell) {
    int ofNode = 2 * OUTPUT_BUDGET + cell.row.setting("amqp.max-message-bytes");
    int bytes = Math.min(Row.defaultOf("amqp.unsent-bytes"), cell.share(ofNode));
    int receipts = bytes / LONG_TEXT + 1;
    Bytes id = Bytes.letters(Cell.below(bytes / receipts));
    cell.atOnce(
        client -> {
          for (int i = 0; i < receipts; i++) {
            client.askForReceipt(id);
          }
          client.wire.flush();
        });
    cell.atOnce(client -> MessageLoads.unlessDropped(client::awaitAnswers));
    cell.publishOneEach();
  }
}
