package io.quorate.frontend.wire;

/** What a socket needs of the decoder of a protocol. */
public interface Decoder {

  /** For a connection that knows its limits, and when its input has ended. */
  Decoder SELF_CONTAINED = new Decoder() {};

  /** Sets the size of frames that the handshake has agreed on. */
  default void setMaxSize(int bytes) {}

  /** Drops all further input. */
  default void fail() {}
}
