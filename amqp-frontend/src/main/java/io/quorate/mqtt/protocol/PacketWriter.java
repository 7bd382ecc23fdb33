package io.quorate.mqtt.protocol;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.frontend.wire.WireWriter;
import java.nio.ByteBuffer;

/** Writes the packets that this node sends, and their fields. */
public final class PacketWriter {

  /** Octets of a packet beside its payload and its texts, at most. */
  public static final int OVERHEAD = 16;

  /** The type and the size of a packet take so many octets, at most. */
  private static final int FIXED_HEADER = 5;

  private static final int MAX_TEXT_OCTETS = 0xffff;

  private PacketWriter() {}

  // ---- packets

  /**
   * Accepts a {@link Connect}.
   *
   * @param properties for MQTT 5
   */
  public static void connack(
      WireWriter out, boolean isVersion5, boolean isSessionPresent, Properties properties) {
    connack(out, isVersion5, isSessionPresent ? 1 : 0, 0, properties);
  }

  /**
   * Refuses a {@link Connect}. MQTT 3.1.1 has no code for some reasons: the socket is just closed.
   *
   * @param text for people
   */
  public static void refuse(WireWriter out, boolean isVersion5, ReasonCode reason, String text) {
    ReasonCode told = reason.ofRefusedConnection();
    int code = isVersion5 ? told.code() : told.returnCode();
    if (code != 0) {
      connack(out, isVersion5, 0, code, Properties.NONE.with(Property.REASON_STRING, text));
    }
  }

  private static void connack(
      WireWriter out, boolean isVersion5, int flags, int code, Properties properties) {
    ByteArrayWriter body = new ByteArrayWriter();
    body.putByte(flags);
    body.putByte(code);
    if (isVersion5) {
      properties.write(body);
    }
    write(out, PacketType.CONNACK.first(), body, ByteString.EMPTY);
  }

  /**
   * A message for the client.
   *
   * @param flags as in {@link Publish#flags}
   * @param packetId not written with QoS 0
   * @param properties for MQTT 5
   * @param maxBytes of a packet
   * @return false if it would be larger: nothing is written then
   */
  public static boolean publish(
      WireWriter out,
      boolean isVersion5,
      int flags,
      String topic,
      int packetId,
      Properties properties,
      ByteString payload,
      long maxBytes) {
    ByteArrayWriter head = new ByteArrayWriter(topic.length() + OVERHEAD);
    text(head, topic);
    if (Publish.qos(flags) > 0) {
      head.putShort(packetId);
    }
    if (isVersion5) {
      properties.write(head);
    }
    int size = head.position() + payload.size();
    boolean fits = size + FIXED_HEADER <= maxBytes;
    if (fits) {
      write(out, PacketType.PUBLISH.first() | flags, head, payload);
    }
    return fits;
  }

  /** PUBACK, PUBREC, PUBREL or PUBCOMP. */
  public static void acknowledgement(
      WireWriter out, boolean isVersion5, PacketType type, int packetId, ReasonCode reason) {
    boolean hasReason = isVersion5 && reason != ReasonCode.SUCCESS;
    out.putByte(type.first());
    out.putByte(hasReason ? 3 : 2);
    out.putShort(packetId);
    if (hasReason) {
      out.putByte(reason.code());
    }
  }

  /**
   * SUBACK or UNSUBACK.
   *
   * @param results a granted QoS, or the code of a reason, for each filter
   */
  public static void results(
      WireWriter out, boolean isVersion5, PacketType type, int packetId, ByteBuffer results) {
    ByteArrayWriter body = new ByteArrayWriter(results.remaining() + OVERHEAD);
    body.putShort(packetId);
    if (isVersion5) {
      Properties.NONE.write(body);
    }
    if (isVersion5 || type == PacketType.SUBACK) {
      while (results.hasRemaining()) {
        int result = Byte.toUnsignedInt(results.get());
        // specification of MQTT 3.1.1, 3.9.3: there is one code for all failures
        body.putByte(isVersion5 ? result : Math.min(result, ReasonCode.UNSPECIFIED_ERROR.code()));
      }
    }
    write(out, type.first(), body, ByteString.EMPTY);
  }

  public static void pingresp(WireWriter out) {
    out.putByte(PacketType.PINGRESP.first());
    out.putByte(0);
  }

  /**
   * Tells a client of MQTT 5 why its connection ends.
   *
   * @param text for people
   */
  public static void disconnect(WireWriter out, ReasonCode reason, String text) {
    ByteArrayWriter body = new ByteArrayWriter();
    body.putByte(reason.code());
    Properties.NONE.with(Property.REASON_STRING, text).write(body);
    write(out, PacketType.DISCONNECT.first(), body, ByteString.EMPTY);
  }

  private static void write(WireWriter out, int first, ByteArrayWriter head, ByteString payload) {
    out.putByte(first);
    variable(out, head.position() + payload.size());
    out.putBytes(head.toByteBuffer());
    out.putBytes(payload.asReadOnlyByteBuffer());
  }

  // ---- fields

  static void variable(WireWriter out, int value) {
    int left = value;
    while (left >= 0x80) {
      out.putByte((left & 0x7f) | 0x80);
      left >>>= 7;
    }
    out.putByte(left);
  }

  static void text(WireWriter out, String text) {
    binary(out, ByteString.copyFromUtf8(text));
  }

  static void binary(WireWriter out, ByteString octets) {
    if (octets.size() > MAX_TEXT_OCTETS) {
      throw new IllegalArgumentException(
          "a field of %d octets: expected %d at most".formatted(octets.size(), MAX_TEXT_OCTETS));
    }
    out.putShort(octets.size());
    out.putBytes(octets.asReadOnlyByteBuffer());
  }
}
