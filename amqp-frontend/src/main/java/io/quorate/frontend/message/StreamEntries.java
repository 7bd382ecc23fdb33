package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.amqp10.protocol.Condition;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.frontend.wire.WireWriter;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Entries of the stream protocol, which are messages of AMQP 1.0, from and to stored messages. */
public final class StreamEntries {

  /** The header, or the annotation, with the offset of a delivery. */
  public static final String OFFSET = "x-stream-offset";

  /** The header of a message whose body is an entry that cannot be decoded; it tells why. */
  public static final String RAW = "x-stream-raw";

  /** Beside {@link #RAW}: how many offsets the entry takes. The delivery has the last of them. */
  public static final String RAW_RECORDS = "x-stream-raw-records";

  /** Consumers of AMQP 0-9-1 need all properties in one frame. */
  private static final int MAX_SECTION_BYTES = 120 << 10;

  /** Sections of this size fit whatever values they have, so most records are not measured. */
  private static final int SMALL_SECTION_BYTES = 2 << 10;

  private StreamEntries() {}

  /** Writes a message of any protocol as one entry, with its length. */
  public static void write(WireWriter out, Message message) {
    int start = out.position();
    out.putInt(0);
    ByteString body = Amqp10Format.write(out, Delivery.newBuilder().setMessage(message).build());
    out.putBytes(body.asReadOnlyByteBuffer());
    out.setInt(start, out.position() - start - Integer.BYTES);
  }

  /**
   * The message of a record. As in RabbitMQ, it was sent to the stream through the default exchange
   * unless its annotations say something else.
   */
  static Message read(ByteString record, String stream) {
    Amqp10Message message;
    try {
      message = Amqp10Message.read(record, MAX_SECTION_BYTES);
    } catch (EndpointException e) {
      boolean isTooLarge = e.error().condition().equals(Condition.MESSAGE_SIZE_EXCEEDED.text());
      return raw(record, stream, isTooLarge ? "too-large" : "malformed", 1);
    }
    Map<?, ?> annotations = message.annotations();
    Message read =
        Message.newBuilder()
            .setExchange(name(annotations.get(new Symbol("x-exchange")), ""))
            .setRoutingKey(name(annotations.get(new Symbol("x-routing-key")), stream))
            .setProperties(message.sections())
            .setBody(message.body())
            .setFormat(Message.Format.AMQP_1_0)
            .setFilterHash(PublishHeaders.filterHash(message.headers()))
            .build();
    return fitsIntoFrame(read) ? read : raw(record, stream, "too-large", 1);
  }

  /** A value can take many times as many bytes in a field table as in AMQP 1.0. */
  private static boolean fitsIntoFrame(Message message) {
    return message.getProperties().size() <= SMALL_SECTION_BYTES
        || BasicFormat.convert(message).getProperties().size() <= MAX_SECTION_BYTES;
  }

  private static String name(@Nullable Object annotation, String otherwise) {
    return annotation instanceof String text && BasicFormat.shortText(text) != null
        ? text
        : otherwise;
  }

  static Message raw(ByteString octets, String stream, String why, int records) {
    Map<String, @Nullable Object> headers = new LinkedHashMap<>();
    headers.put(RAW, why);
    headers.put(RAW_RECORDS, records);
    return Message.newBuilder()
        .setRoutingKey(stream)
        .setProperties(PropertyEncoder.encode(BasicProperties.builder().headers(headers).build()))
        .setBody(octets)
        .build();
  }

  /** A message for a consumer of AMQP 1.0, with its offset. */
  public static Message withOffset(Message message, long offset) {
    if (message.getFormat() == Message.Format.AMQP_1_0) {
      return message.toBuilder()
          .addAllAnnotations(AddedAnnotations.encode(Map.of(new Symbol(OFFSET), offset)))
          .build();
    }
    Message basic = BasicFormat.convertKeepingArrival(message);
    return basic.toBuilder()
        .setProperties(PropertyEncoder.withStreamOffset(basic.getProperties(), offset))
        .build();
  }
}
