package io.quorate.mqtt.protocol;

import io.quorate.frontend.wire.Decoder;
import io.quorate.frontend.wire.InputBuffer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits the octets of a client into packets (specification 2.1). The input may be cut anywhere.
 *
 * <p>A packet that is complete in the input is passed on as a slice, without a copy. Not
 * thread-safe.
 */
public final class PacketReader implements Decoder {

  /** Receives what was read, in order, on the thread that feeds the reader. */
  public interface Handler {

    /**
     * @param flags the lower four bits of the first octet
     * @param body behind the fixed header; valid during this call only
     */
    void onPacket(PacketType type, int flags, ByteBuffer body);

    /** Whether later input has to wait; {@link PacketReader#resume} continues. */
    boolean isWaiting();
  }

  /** A size has at most so many octets. */
  private static final int MAX_SIZE_OCTETS = 4;

  private int maxSize;

  // of the packet that is being read; null before its first octet
  private @Nullable PacketType type;
  private int flags;
  private int size;
  private int sizeOctets;
  private boolean isSizeKnown;

  private final InputBuffer buffer = new InputBuffer();
  private boolean failed;

  /**
   * @param maxSize the largest packet, without its fixed header
   */
  public PacketReader(int maxSize) {
    this.maxSize = maxSize;
  }

  @Override
  public void setMaxSize(int octets) {
    maxSize = octets;
  }

  /** Drops all further input. */
  @Override
  public void fail() {
    failed = true;
    buffer.clear();
  }

  /**
   * Consumes the input.
   *
   * @throws MqttException if it is malformed; all further input is dropped
   */
  public void feed(ByteBuffer in, Handler handler) {
    ByteBuffer all = buffer.resume(in);
    while (all.hasRemaining()) {
      if (failed) {
        all.position(all.limit());
      } else if (handler.isWaiting()) {
        buffer.hold(all);
      } else if (isSizeKnown) {
        body(all, handler);
      } else {
        header(all.get() & 0xff, handler);
      }
    }
  }

  /** The handler waits no more: reads the input that had to wait. */
  public void resume(Handler handler) {
    feed(ByteBuffer.allocate(0), handler);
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

  /** The octets that it has read and not passed on. */
  public int undecodedBytes() {
    return buffer.size();
  }
}
