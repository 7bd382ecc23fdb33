package io.quorate.mqtt.protocol;

import io.quorate.frontend.wire.Decoder;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Splits the octets of a client into packets (specification 2.1). */
public final class PacketReader extends Decoder<PacketReader.Handler> {

  public interface Handler extends Receiver {

    /**
     * @param flags the lower four bits of the first octet
     * @param body behind the fixed header; valid during this call only
     */
    void onPacket(PacketType type, int flags, ByteBuffer body);
  }

  /** A size has at most so many octets. */
  private static final int MAX_SIZE_OCTETS = 4;

  // of the packet that is being read; null before its first octet
  private @Nullable PacketType type;
  private int flags;
  private int size;
  private int sizeOctets;
  private boolean isSizeKnown;

  /**
   * @param maxSize the largest packet, without its fixed header
   */
  public PacketReader(int maxSize) {
    super(maxSize);
  }

  @Override
  protected void decode(ByteBuffer in, Handler handler) {
    if (isSizeKnown) {
      body(in, handler);
    } else {
      header(in.get() & 0xff, handler);
    }
  }

  private void header(int octet, Handler handler) {
    try {
      if (type == null) {
        type = PacketType.of(octet);
        flags = octet & 0xf;
        return;
      }
      size |= (octet & 0x7f) << (7 * sizeOctets);
      sizeOctets++;
      isSizeKnown = octet < 0x80;
      if (!isSizeKnown && sizeOctets == MAX_SIZE_OCTETS) {
        throw MqttException.malformed("the size of a packet has more than four octets");
      }
      if (isSizeKnown && size > maxSize) {
        throw new MqttException(
            ReasonCode.PACKET_TOO_LARGE,
            "size of %s: expected %d octets at most, got %d",
            type,
            maxSize,
            size);
      }
    } catch (MqttException e) {
      fail();
      throw e;
    }
    if (isSizeKnown && size == 0) {
      onPacket(ByteBuffer.allocate(0), handler);
    }
  }

  private void body(ByteBuffer in, Handler handler) {
    ByteBuffer body = buffer.take(in, size);
    if (body != null) {
      onPacket(body, handler);
    }
  }

  private void onPacket(ByteBuffer body, Handler handler) {
    PacketType read = type;
    type = null;
    size = 0;
    sizeOctets = 0;
    isSizeKnown = false;
    if (read != null) {
      handler.onPacket(read, flags, body);
    }
  }
}
