package io.quorate.frontend.server;

import io.quorate.frontend.core.ClientEndpoint;
import io.quorate.frontend.wire.WireWriter;
import io.quorate.stomp.StompConnection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** STOMP. Its connection knows its limits, and when its input has ended. */
record StompProtocol(StompConnection connection) implements ClientProtocol {

  /** Whether the first eight octets of a client begin a frame CONNECT. */
  static boolean isHeader(byte[] octets) {
    return new String(octets, StandardCharsets.ISO_8859_1).matches("(?s)(CONNECT|STOMP)[\r\n].*");
  }

  @Override
  public ClientEndpoint endpoint() {
    return connection.endpoint();
  }

  @Override
  public void onInput(ByteBuffer octets) {
    connection.onInput(octets);
  }

  @Override
  public void setFrameMax(int octets) {}

  @Override
  public void stopReading() {}

  @Override
  public void writeHeartbeat(WireWriter out) {
    out.putByte('\n');
  }

  @Override
  public int undecodedBytes() {
    return connection.undecodedBytes();
  }
}
