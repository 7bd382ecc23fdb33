package io.quorate.mqtt.protocol;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A client subscribes (specification 3.8).
 *
 * @param identifier of these subscriptions; 0 without one
 */
public record Subscribe(int packetId, int identifier, List<Request> requests) {

  /**
   * @param options as the client sends them (3.8.3.1)
   */
  public record Request(String filter, int options) {}

  private static final Set<Property> PROPERTIES =
      EnumSet.of(Property.SUBSCRIPTION_IDENTIFIER, Property.USER_PROPERTY);

  private static final int MAX_QOS = 2;

  public static Subscribe read(FieldReader in, boolean isVersion5) {
    int packetId = Publish.packetId(in);
    Properties properties = isVersion5 ? Properties.read(in, PROPERTIES) : Properties.NONE;
    List<Request> requests = new Requests(in.rest(), one -> readRequest(one, isVersion5));
    return new Subscribe(
        packetId, (int) properties.number(Property.SUBSCRIPTION_IDENTIFIER, 0), requests);
  }

  private static Request readRequest(FieldReader in, boolean isVersion5) {
    String filter = in.text();
    int options = in.octet();
    boolean isValid = isVersion5 ? options >> 4 < 3 : options <= MAX_QOS;
    if (!isValid || (options & 3) > MAX_QOS) {
      throw MqttException.malformed("options of a subscription: 0x%02x", options);
    }
    return new Request(filter, options);
  }

  /** A client unsubscribes (specification 3.10). The requests have no options. */
  public static Subscribe readUnsubscribe(FieldReader in, boolean isVersion5) {
    int packetId = Publish.packetId(in);
    if (isVersion5) {
      Properties.read(in, EnumSet.of(Property.USER_PROPERTY));
    }
    return new Subscribe(packetId, 0, new Requests(in.rest(), one -> new Request(one.text(), 0)));
  }

  /**
   * Decodes a request when it is asked for: objects would take up to 18 times the packet's size.
   */
  private static final class Requests extends AbstractList<Request> {
    private final ByteString octets;
    private final Function<FieldReader, Request> decoder;
    private final int[] starts;

    Requests(ByteString octets, Function<FieldReader, Request> decoder) {
      if (octets.isEmpty()) {
        throw new MqttException(
            ReasonCode.PROTOCOL_ERROR, "no topic filter: expected at least one");
      }
      this.octets = octets;
      this.decoder = decoder;
      ByteBuffer all = octets.asReadOnlyByteBuffer();
      IntStream.Builder found = IntStream.builder();
      while (all.hasRemaining()) {
        found.add(all.position());
        Objects.requireNonNull(
            decoder.apply(new FieldReader(all))); // a malformed packet has no effect at all
      }
      this.starts = found.build().toArray();
    }

    @Override
    public Request get(int index) {
      return decoder.apply(new FieldReader(octets.asReadOnlyByteBuffer().position(starts[index])));
    }

    @Override
    public int size() {
      return starts.length;
    }
  }
}
