package io.quorate.amqp.protocol;

import io.quorate.frontend.wire.Decoder;
import java.nio.ByteBuffer;

/** Receives the frames of a {@link FrameDecoder}, in order, on the thread that feeds it. */
public interface FrameHandler extends Decoder.Receiver {
  /** The peer opened with {@code AMQP 0 0 9 1}. Called at most once, before any frame. */
  void onProtocolHeader();

  /**
   * The peer uses another protocol. The decoder drops all further input. A server answers with the
   * header that it supports and closes the socket (4.2.2).
   *
   * @param received the first 1 to 8 octets
   */
  void onUnsupportedProtocolHeader(byte[] received);

  /**
   * A complete frame within frame-max.
   *
   * @param type one of {@link ProtocolConstants}' frame types
   * @param channel 0 to 65,535; 0 for heartbeats, another for content
   * @param payload in network byte order; valid during this call only. The handler may change its
   *     position and limit, but must not write to it
   */
  void onFrame(int type, int channel, ByteBuffer payload);

  /** A body frame that came in several reads. Its array is its own, so the handler may keep it. */
  default void onAssembledBody(int channel, ByteBuffer payload) {
    onFrame(ProtocolConstants.FRAME_BODY, channel, payload);
  }
}
