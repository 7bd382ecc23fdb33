package io.quorate.bridge.migration;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import java.util.List;

/**
 * How a queue of RabbitMQ is read. RabbitMQ converts each message to the protocol of its reader,
 * and both conversions lose something. A change of protocol gives the prefetched messages back,
 * which counts towards their delivery limit, so a queue changes at most twice.
 */
enum Protocol {
  BASIC_SO_FAR,
  AMQP_1_0_SO_FAR,
  BASIC,
  AMQP_1_0;

  /** The fields to, subject, group-sequence and reply-to-group-id, which AMQP 0-9-1 lacks. */
  private static final List<Integer> OWN_FIELDS = List.of(2, 3, 11, 12);

  private static final int MIN_DELIVERY_LIMIT = 10;

  boolean isAmqp10() {
    return this == AMQP_1_0 || this == AMQP_1_0_SO_FAR;
  }

  /** Whether RabbitMQ keeps the messages that such a queue gets back. */
  static boolean canChange(QueueSettings settings) {
    return settings.deliveryLimit() >= MIN_DELIVERY_LIMIT
        && !settings.limitsLength()
        && settings.messageTtl() >= Lane.SHORT_LIFE_MS;
  }

  /** The protocol with which a delivered message should be read. */
  Protocol forMessage(Message message, BasicProperties properties) {
    boolean isEncoded = "amqp-1.0".equals(properties.type());
    if (this == BASIC_SO_FAR && isEncoded) {
      // A client may have copied the type to a body of its own. RabbitMQ ends each session of
      // AMQP 1.0 that reads such a message.
      return Amqp10Message.isBody(message.getBody()) ? AMQP_1_0_SO_FAR : this;
    }
    return this == AMQP_1_0_SO_FAR && !isEncoded && mayBeConverted(message) ? BASIC : this;
  }

  /** RabbitMQ gives a message of AMQP 0-9-1 one data section. */
  private static boolean mayBeConverted(Message message) {
    if (message.getFormat() != Message.Format.AMQP_1_0
        || !message.getBody().startsWith(ByteString.fromHex("005375"))) {
      return false;
    }
    Amqp10Message read = Amqp10Message.read(message.getProperties());
    return OWN_FIELDS.stream().allMatch(field -> read.propertyAt(field) == null);
  }
}
