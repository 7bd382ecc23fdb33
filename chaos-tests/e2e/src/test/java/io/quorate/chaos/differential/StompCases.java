package io.quorate.chaos.differential;

import java.net.SocketException;
import java.util.List;
import java.util.Map;

/** The kinds of cases for STOMP, and its differences. */
final class StompCases {

  private static final List<Difference> DIFFERENCES =
      List.of(
          new Difference(
                  "A sender can lose its connection when a subscriber of its topic leaves.",
                  "The sender gets its receipt.",
                  "Sending to a topic without subscribers is no error.",
                  m -> m.isAt("subscribers leave") && m.is(Case.OUTCOME, "closed|ERROR", "RECEIPT"))
              .rare(),
          new Difference(
              "An AMQP header is left out if it is a boolean, a fraction, or an integer of 8 or 16 bits.",
              "It arrives as text.",
              "Clients choose the type of a number freely.",
              m -> m.is("(x-)?own\\d", Mismatch.ABSENT, "true|false|-1|300|\\d\\.5")),
          new Difference(
              "A message with the AMQP delivery mode 1 has the header `persistent:1`.",
              "It has no such header.",
              "The message is not persistent.",
              m -> m.is("persistent", "1", Mismatch.ABSENT)),
          new Difference(
              "Only quorum queues set `x-delivery-count`.",
              "Durable classic queues set it too.",
              "They can have a delivery limit.",
              m -> m.follows("NACK") && m.is("x-delivery-count", Mismatch.ABSENT, "\\d")),
          new Difference(
              "Before release 4.3, a redelivery has no `x-acquired-count`.",
              "It has that header.",
              "Programs for RabbitMQ 4.3 read it.",
              m -> m.follows("NACK") && m.is("x-acquired-count", Mismatch.ABSENT, "\\d")));

  static final Subject SUBJECT =
      new Subject(
          "stomp.md",
          List.of(
              new Kind("frames", 80, StompCases::frames),
              new Kind("settlements", 20, StompCases::settlements),
              new Kind("visitors", 3, StompCases::visitors)),
          DIFFERENCES);

  private StompCases() {}

  private static void call(Case c, String head, String body) {
    c.step(head + "||" + body, session -> session.stomp().call(head, body));
  }

  private static void receive(Case c) {
    c.step("receive", session -> session.stomp().nextMessage());
  }

  static void publishWithAnyProtocol(Case c, String queue, int stompPercent) {
    String body = ConvertedMessages.body(c);
    if (c.isChosen(stompPercent)) {
      call(c, "SEND|destination:/amq/queue/" + queue + ConvertedMessages.stompHeaders(c), body);
    } else {
      new AmqpSteps(c).publish("", queue, ConvertedMessages.properties(c), body);
    }
  }

  /** Messages between STOMP and AMQP 0-9-1, both ways. */
  private static void frames(Case c) {
    c.cleanUp(Session::disconnect);
    AmqpSteps steps = new AmqpSteps(c);
    String queue = steps.sharedQueue("classic", 0);
    boolean isForAmqp = c.isChosen(30);
    publishWithAnyProtocol(c, queue, isForAmqp ? 100 : 25);
    if (isForAmqp) {
      steps.get(queue, true);
    } else {
      call(c, "SUBSCRIBE|id:s|destination:/amq/queue/" + queue, "");
      receive(c);
      c.cleanUps.add(0, session -> session.stomp().call("UNSUBSCRIBE|id:s", ""));
    }
  }

  private static void settlements(Case c) {
    c.cleanUp(Session::disconnect);
    String to =
        "|destination:" + c.oneOf("/queue/", "/topic/", "/exchange/amq.direct/") + c.name("d");
    call(
        c,
        "SUBSCRIBE|id:s|prefetch-count:1|ack:" + c.oneOf("client", "client-individual") + to,
        "");
    for (int i = 0; i < 3; i++) {
      call(c, "SEND" + to, "m" + i);
      receive(c);
      String answer = c.oneOf("ACK", "NACK", "NACK|requeue:false");
      c.step(answer, session -> session.stomp().settle(answer));
    }
  }

  private static void visitors(Case c) {
    c.cleanUp(Session::disconnect);
    String to =
        "|destination:" + (c.number % 2 == 0 ? "/topic/" : "/exchange/amq.direct/") + c.name("d");
    c.step(
        "SEND" + to + " while subscribers leave",
        session -> {
          String outcome = "RECEIPT";
          try {
            for (int visit = 0; visit < 5 && outcome.equals("RECEIPT"); visit++) {
              try (BareStomp page = session.newStomp()) {
                page.call("SUBSCRIBE|id:s" + to, "");
              }
              for (int i = 0; i < 20 && outcome.equals("RECEIPT"); i++) {
                outcome = session.stomp().call("SEND" + to, "1").get(Case.OUTCOME);
              }
            }
          } catch (SocketException e) {
            outcome = "closed";
          }
          return Map.of(Case.OUTCOME, outcome);
        });
  }
}
