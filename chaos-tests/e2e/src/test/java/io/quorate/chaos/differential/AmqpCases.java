package io.quorate.chaos.differential;

import java.util.List;

/** The kinds of cases for AMQP 0-9-1 and policies. */
final class AmqpCases {

  static final Subject SUBJECT =
      new Subject(
          "compatibility.md",
          List.of(
              new Kind("queues", 2400, DeclarationCases::queues),
              new Kind("exchanges", 1400, DeclarationCases::exchanges),
              new Kind("routing", 900, RoutingCases::generate),
              new Kind("messages", 2800, MessageCases::generate),
              new Kind("consumers", 400, DeliveryCases::consumers),
              new Kind("acks", 400, DeliveryCases::acknowledgements),
              new Kind("channels", 600, DeliveryCases::channels),
              new Kind("transactions", 100, DeliveryCases::transactions),
              new Kind("streams", 300, DeclarationCases::streams),
              new Kind("records", 80, StreamCases::deliveries),
              new Kind("readers", 80, StreamCases::refusals),
              new Kind("deaths", 200, DeadLetterCases::generate),
              new Kind("expiry", 2, DeadLetterCases::expiry),
              new Kind("policies", 600, PolicyCases::definitions),
              new Kind("effects", 200, PolicyCases::effects)),
          AmqpDifferences.ALL);

  private AmqpCases() {}
}
