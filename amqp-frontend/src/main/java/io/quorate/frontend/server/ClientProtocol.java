package io.quorate.frontend.server;

import io.quorate.frontend.core.ClientEndpoint;
import io.quorate.frontend.wire.WireWriter;
import java.nio.ByteBuffer;

/** A protocol on a client's socket: a decoder and a connection. For the socket's event loop. */
interface ClientProtocol {

  ClientEndpoint endpoint();

  void onInput(ByteBuffer octets);

  void setFrameMax(int octets);

  /** Drops all further input. */
  void stopReading();

  void writeHeartbeat(WireWriter out);

  /** The octets that it has read and not passed on. */
  int undecodedBytes();
}
