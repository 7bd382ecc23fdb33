package io.quorate.chaos.differential;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.differential.BareStream.Key;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The kinds of cases for the stream protocol, and its differences. */
final class StreamProtocolCases {

  private static final List<Difference> DIFFERENCES =
      List.of(
          new Difference(
              "In a message from another protocol, a short list or map has a size of one byte, a header that is a boolean takes two bytes, and empty properties are left out.",
              "The size field of a list or map takes four bytes, a boolean header takes one byte, and empty properties are encoded as an empty list. All other values are encoded as in RabbitMQ.",
              "AMQP 1.0 allows both forms.",
              m ->
                  m.is(".* form", "45|c0", "d0")
                      || m.is(".* form", "c1", "d1")
                      || m.is("properties form", Mismatch.ABSENT, "d0")
                      || m.is(".*", "5601", "41")
                      || m.is(".*", "5600", "42")),
          new Difference(
                  "Storing a consumer's offset can use up an offset of the stream.",
                  "The offsets of messages have no gaps.",
                  "Quorate keeps the offsets of consumers separately, whereas RabbitMQ writes them into the stream.",
                  m ->
                      m.follows("store an offset")
                          && m.is(Case.OUTCOME, "read up to .*", "read up to .*"))
              .rare());

  static final Subject SUBJECT =
      new Subject(
          "streams.md",
          List.of(
              new Kind("starts", 20, StreamProtocolCases::starts),
              new Kind("commands", 16, StreamProtocolCases::commands),
              new Kind("conversions", 80, StreamProtocolCases::conversions),
              new Kind("retention", 4, StreamProtocolCases::retention),
              new Kind("leavers", 2, StreamProtocolCases::leavers)),
          DIFFERENCES);

  private static final byte ID = 0;
  private static final short FIRST = 1;
  private static final short LAST = 2;
  private static final short NEXT = 3;
  private static final short OFFSET = 4;
  private static final short TIME = 5;
  private static final short CREDIT = 1_000;

  /** For the cases of retention: one burst is far above the low limit. */
  private static final int LOW_LIMIT = 100_000;

  private static final int BURST = 12;

  private StreamProtocolCases() {}

  private static void call(Case c, Key key, Object... fields) {
    c.step(key + " " + List.of(fields), session -> session.stream().call(key, fields));
  }

  /** The stream goes with the virtual host. */
  private static String create(Case c, Map<String, String> arguments) {
    String stream = c.name("s");
    c.cleanUp(Session::disconnect);
    call(c, Key.CREATE, stream, arguments);
    call(c, Key.DECLARE_PUBLISHER, ID, "", stream);
    return stream;
  }

  private static List<byte[]> batch(int count, int bytes) {
    return Collections.nCopies(
        count, ByteBuffer.allocate(8 + bytes).putInt(0x005375b0).putInt(bytes).array());
  }

  private static void publish(Case c, byte publisher, long firstId, int count, int bytes) {
    c.step(
        "publisher %d sends %d of %d bytes from id %d".formatted(publisher, count, bytes, firstId),
        session -> session.stream().publish(publisher, firstId, batch(count, bytes)));
  }

  /**
   * Publishes an empty message, and reads up to it. Like clients, it skips what precedes the
   * offset.
   */
  private static void readAll(Case c, long from) {
    publish(c, ID, 0, 1, 0);
    c.step(
        "read",
        session -> {
          List<String> read = new ArrayList<>();
          BareStream.Entry next = session.stream().nextEntry();
          for (; next.bytes().length > 8; next = session.stream().nextEntry()) {
            if (next.offset() >= from) {
              read.add(next.offset() + ":" + next.bytes().length);
            }
          }
          return Map.of(Case.OUTCOME, "read up to " + next.offset(), "entries", read.toString());
        });
  }

  private static void starts(Case c) {
    String stream = create(c, Map.of());
    if (c.isChosen(80)) {
      publish(c, ID, 1, c.oneOf(3, 10, 10, 300), 5_000);
      publish(c, ID, 1_000, 1, 1);
    }
    List<List<Number>> all =
        List.of(
            List.of(FIRST),
            List.of(LAST),
            List.of(NEXT),
            List.of(OFFSET, 0L),
            List.of(OFFSET, 2L),
            List.of(OFFSET, 11L),
            List.of(OFFSET, 5_000L),
            List.of(OFFSET, -1L),
            List.of(TIME, 1L),
            List.of(TIME, 1L << 50));
    List<Number> start = all.get(c.number % all.size());
    call(c, Key.SUBSCRIBE, ID, stream, start, CREDIT, Map.of());
    readAll(c, start.get(0).equals(OFFSET) ? start.get(1).longValue() : 0);
  }

  private static void commands(Case c) {
    String own = create(c, Map.of());
    for (int i = 0; i < 20; i++) {
      String stream = c.isChosen(85) ? own : "missing";
      String name = c.oneOf("a", "b");
      byte id = c.oneOf((byte) 1, (byte) 2);
      long number = 1 + c.random.nextInt(9);
      switch (c.random.nextInt(12)) {
        case 0, 1 -> call(c, Key.DECLARE_PUBLISHER, id, name, stream);
        case 2 -> call(c, Key.DELETE_PUBLISHER, id);
        case 3 -> call(c, Key.QUERY_SEQUENCE, name, stream);
        case 4 -> call(c, Key.QUERY_OFFSET, name, stream);
        case 5 -> call(c, Key.SUBSCRIBE, id, stream, NEXT, (short) 0, Map.of());
        case 6 -> call(c, Key.UNSUBSCRIBE, id);
        case 7 ->
            call(
                c,
                Key.CREATE,
                own,
                c.oneOf(Map.of(), Map.of("max-age", "1h"), Map.of("max-age", "old")));
        case 8 -> call(c, Key.DELETE, "missing");
        default -> publish(c, id, number, 3, (int) number);
      }
    }
    call(c, Key.SUBSCRIBE, ID, own, FIRST, CREDIT, Map.of());
    readAll(c, 0);
    c.step(
        "store an offset, then publish",
        session -> {
          session.stream().send(Key.STORE_OFFSET, "a", own, 7L);
          return session.stream().publish(ID, 1, batch(1, 1));
        });
    call(c, Key.QUERY_OFFSET, "a", own);
    readAll(c, Long.MAX_VALUE);
  }

  private static void conversions(Case c) {
    String stream = "converted";
    c.cleanUp(Session::disconnect);
    call(c, Key.CREATE, stream, Map.of());
    call(c, Key.SUBSCRIBE, ID, stream, NEXT, CREDIT, Map.of());
    StompCases.publishWithAnyProtocol(c, stream, 25);
    c.step("read", session -> EncodedMessage.fields(session.stream().nextEntry().bytes()));
  }

  /** A policy lowers the limit of a stream, and is then raised or deleted. */
  private static void retention(Case c) {
    String stream =
        create(
            c, Map.of("stream-max-segment-size-bytes", "50000", "max-length-bytes", "1000000000"));
    String collection = c.number % 2 == 0 ? "policies" : "operator-policies";
    AmqpSteps steps = new AmqpSteps(c);
    steps.putPolicy(collection, stream, policy(stream, LOW_LIMIT));
    awaitBurst(c, stream, true);
    if (c.number % 4 < 2) {
      steps.putPolicy(collection, stream, policy(stream, 1 << 30));
    } else {
      c.step(
          "DELETE the policy",
          session ->
              Map.of(
                  Case.OUTCOME,
                  "HTTP "
                      + session
                          .http(
                              "DELETE",
                              "/api/" + collection + "/" + session.vhost + "/" + stream,
                              "")
                          .statusCode()));
    }
    awaitBurst(c, stream, false);
  }

  private static Map<String, @Nullable Object> policy(String stream, int maxBytes) {
    return Map.of(
        "pattern",
        "^" + stream + "$",
        "apply-to",
        "streams",
        "definition",
        Map.of("max-length-bytes", maxBytes));
  }

  /** Both brokers follow a policy in the background, so the burst is repeated until they do. */
  private static void awaitBurst(Case c, String stream, boolean isTrimming) {
    c.step(
        "publish until a burst removes " + (isTrimming ? "messages" : "nothing"),
        session -> {
          BareStream client = session.stream();
          long start = client.firstOffset(stream);
          Await.until(
              "the policy has its effect",
              Session.PATIENCE,
              () -> {
                long before = Math.max(0, isTrimming ? start : client.firstOffset(stream));
                for (int i = 0; i < BURST; i++) {
                  client.publish(ID, i, batch(1, LOW_LIMIT));
                }
                return Await.isTrueWithin(
                        Duration.ofMillis(500), () -> client.firstOffset(stream) > before)
                    == isTrimming;
              });
          return Map.of(Case.OUTCOME, "done");
        });
  }

  private static void leavers(Case c) {
    String stream = create(c, Map.of());
    Map<String, String> properties =
        c.number == 0 ? Map.of() : Map.of("single-active-consumer", "true", "name", "group");
    for (int i = 0; i < 5; i++) {
      c.step(
          "a reader subscribes and vanishes, and the publisher goes on",
          session -> {
            try (BareStream reader = new BareStream(session.broker, session.vhost)) {
              reader.call(Key.SUBSCRIBE, ID, stream, FIRST, CREDIT, properties);
            }
            return session.stream().publish(ID, 1, batch(10, 100));
          });
    }
  }
}
