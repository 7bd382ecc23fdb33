package io.quorate.chaos.differential;

import static io.quorate.chaos.differential.AmqpSteps.PLAIN;
import static io.quorate.chaos.differential.Values.LONG_MILLIS;
import static io.quorate.chaos.differential.Values.key;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.impl.AMQImpl.Access;
import com.rabbitmq.client.impl.AMQImpl.Basic;
import com.rabbitmq.client.impl.AMQImpl.Channel;
import com.rabbitmq.client.impl.AMQImpl.Confirm;
import com.rabbitmq.client.impl.AMQImpl.Queue;
import com.rabbitmq.client.impl.AMQImpl.Tx;
import io.quorate.chaos.differential.AmqpSteps.QueueFlags;
import io.quorate.chaos.differential.Values.Key;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Consumers, gets, acknowledgements, and the other methods of a channel. */
final class DeliveryCases {

  private static final List<Key> OF_CONSUMERS =
      List.of(
          key("x-priority", -1, 0, 10),
          key("x-consumer-timeout", LONG_MILLIS),
          key("x-cancel-on-ha-failover", true),
          key("x-credit", Map.of("credit", 1, "drain", false)),
          key("x-stream-offset", "first", 0),
          key("x-stream-filter", "red"),
          key("x-stream-match-unfiltered", true),
          key("owner", "shop"));

  private static final List<Key> LIMITS =
      List.of(
          key("x-max-length", 0, 1, 2),
          key("x-max-length-bytes", 0, 2, 4, 1000),
          key("x-overflow", "drop-head", "reject-publish", "reject-publish-dlx"));

  private DeliveryCases() {}

  /** Quorum queues are fewer, because RabbitMQ needs much longer to create one. */
  static String queueType(Case c) {
    return c.isChosen(30) ? "quorum" : "classic";
  }

  static void consumers(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String queue = c.name("q");
    Map<String, @Nullable Object> ofQueue = Values.table("x-queue-type", queueType(c));
    if (c.isChosen(15)) {
      ofQueue.put("x-single-active-consumer", true);
    }
    steps.declareQueue(queue, QueueFlags.DURABLE, ofQueue);
    steps.endWithChannel();
    if (c.isChosen(30)) {
      steps.call(new Basic.Qos(0, c.oneOf(0, 1, 65_535), c.isChosen(30)));
    }
    for (int left = 1 + c.random.nextInt(2); left > 0; left--) {
      Map<String, @Nullable Object> arguments = Values.table(c, OF_CONSUMERS, 1, 50);
      if (arguments.get("x-consumer-timeout") instanceof Number millis
          && millis.longValue() > 0
          && millis.longValue() < LONG_MILLIS) {
        arguments.put("x-consumer-timeout", LONG_MILLIS);
      }
      if (left == 2) {
        arguments.put("x-priority", 1000L << 32); // else either consumer could get the message
      }
      String tag = c.isChosen(5) ? "" : c.isChosen(10) ? "first" : left == 2 ? "first" : "last";
      steps.call(
          new Basic.Consume(
              0, queue, tag, c.isChosen(10), c.isChosen(30), c.isChosen(12), false, arguments));
    }
    steps.publish("", queue, PLAIN, "m");
    steps.receive();
    switch (c.random.nextInt(5)) {
      case 0 -> steps.call(new Basic.Cancel(c.oneOf("last", "unknown"), false));
      case 1 -> steps.call(new Queue.Delete(0, queue, true, false, false));
      case 2 -> steps.get(queue, true);
      case 3 -> steps.purge(queue);
      default -> steps.cast(new Basic.Ack(1, false));
    }
  }

  static void acknowledgements(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String queue = c.name("q");
    String type = queueType(c);
    Map<String, @Nullable Object> arguments = Values.table(c, LIMITS, c.isChosen(40) ? 2 : 0, 0);
    arguments.put("x-queue-type", type);
    if (type.equals("classic") && c.isChosen(30)) {
      arguments.put("x-max-priority", c.oneOf(0, 1, 5));
    }
    steps.declareQueue(queue, QueueFlags.DURABLE, arguments);
    steps.endWithChannel();
    boolean hasPriorities = c.isChosen(30);
    for (int i = 0; i < 4; i++) {
      BasicProperties.Builder properties = new BasicProperties.Builder();
      if (hasPriorities && c.isChosen(70)) {
        properties.priority(c.oneOf(0, 1, 4, 5, 9));
      }
      steps.publish("", queue, properties.build(), "m" + i);
    }
    int gets = 0;
    for (int left = 8; left > 0; left--) {
      if (gets == 0 || c.isChosen(55)) {
        steps.get(queue, c.isChosen(15));
        gets++;
      } else {
        acknowledge(c, steps, c.isChosen(85) ? gets : c.random.nextInt(gets + 2));
        steps.get(queue, false);
        gets++;
      }
    }
    steps.call(new Queue.Delete(0, queue, false, c.isChosen(20), false));
  }

  private static void acknowledge(Case c, AmqpSteps steps, long tag) {
    switch (c.random.nextInt(7)) {
      case 0, 1 -> steps.cast(new Basic.Ack(tag, c.isChosen(40)));
      case 2, 3 -> steps.cast(new Basic.Nack(tag, c.isChosen(40), c.isChosen(60)));
      case 4, 5 -> steps.cast(new Basic.Reject(tag, c.isChosen(60)));
      default -> steps.call(new Basic.Recover(c.isChosen(90)));
    }
  }

  /** Modes of a channel, and the methods that take the last declared queue for an empty name. */
  static void channels(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String queue = steps.sharedQueue("classic", 0);
    if (c.isChosen(30)) {
      steps.closeChannel();
    }
    for (int left = 4; left > 0; left--) {
      String name = c.oneOf(queue, "", "missing", queue + "\n", "amq.rabbitmq.reply-to");
      switch (c.random.nextInt(13)) {
        case 0 -> steps.call(new Tx.Select());
        case 1 -> steps.call(new Tx.Commit());
        case 2 -> steps.call(new Tx.Rollback());
        case 3 -> steps.call(new Confirm.Select(false));
        case 4 -> steps.call(new Channel.Flow(c.isChosen(80)));
        case 5 -> steps.call(new Basic.Qos(c.oneOf(0, 0, 0, 1), 1, c.isChosen(50)));
        case 6 -> steps.call(new Access.Request("/data", false, true, true, true, true));
        case 7 -> steps.get(name, true);
        case 8 -> steps.purge(name);
        case 9 -> steps.call(AmqpSteps.passiveQueue(name));
        case 10 -> steps.cast(new Queue.Declare(0, name, true, false, false, false, true, null));
        case 11 -> {
          steps.consume(name, "tag", c.isChosen(70), Values.table());
          steps.call(new Basic.Cancel("tag", false));
        }
        default -> acknowledge(c, steps, c.random.nextInt(2));
      }
    }
  }

  static void transactions(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String queue = c.name("q");
    steps.declareQueue(
        queue, QueueFlags.DURABLE, Values.table(c, LIMITS, c.isChosen(20) ? 2 : 0, 0));
    steps.endWithChannel();
    steps.call(new Tx.Select());
    for (int round = 1; round <= 3; round++) {
      steps.publishUnconfirmed(c.isChosen(90) ? queue : "missing", "m" + round);
      steps.get(queue, false);
      if (round > 1 && c.isChosen(60)) {
        acknowledge(c, steps, 1);
      }
      steps.call(c.isChosen(75) ? new Tx.Commit() : new Tx.Rollback());
    }
    steps.get(queue, true);
  }
}
