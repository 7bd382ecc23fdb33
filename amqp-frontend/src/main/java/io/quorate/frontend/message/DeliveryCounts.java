package io.quorate.frontend.message;

import io.quorate.message.v1.Delivery;
import java.util.function.BiConsumer;

/** The headers that tell a consumer about the earlier deliveries of a message, in each protocol. */
public final class DeliveryCounts {

  /** How many of its requeues count towards the delivery limit. */
  public static final String COUNTED = "x-delivery-count";

  /** How often a consumer has had the message and returned it. */
  public static final String ACQUIRED = "x-acquired-count";

  private DeliveryCounts() {}

  /** Passes the name and the value of each header. As in RabbitMQ, a count of 0 has none. */
  public static void forEach(Delivery delivery, BiConsumer<String, Long> header) {
    long acquired = delivery.getDeliveryCount();
    long counted = acquired - delivery.getFreeRequeues();
    if (counted > 0) {
      header.accept(COUNTED, counted);
    }
    if (acquired > 0) {
      header.accept(ACQUIRED, acquired);
    }
  }
}
