package io.quorate.frontend.server;

import io.quorate.amqp10.Amqp10Connection;
import io.quorate.amqp10.protocol.EndpointException;
import io.quorate.amqp10.protocol.FrameReader;
import io.quorate.amqp10.protocol.Frames;
import io.quorate.frontend.core.ClientEndpoint;
import io.quorate.frontend.core.ClientSocket;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.frontend.core.LoginSettings;
import io.quorate.frontend.core.Peer;
import io.quorate.frontend.wire.WireWriter;
import java.nio.ByteBuffer;

/** AMQP 1.0. */
final class Amqp10Protocol implements ClientProtocol {

  private final FrameReader reader;
  private final Amqp10Connection connection;

  Amqp10Protocol(FrontendContext context, ClientSocket socket, Peer peer) {
    this.reader = new FrameReader(context.settings().size(LoginSettings.INITIAL_FRAME_MAX));
    this.connection = new Amqp10Connection(context, socket, peer, reader);
  }

  /** Whether a protocol header asks for AMQP 1.0, with or without a login. */
  static boolean isHeader(long header) {
    return header == Frames.SASL_HEADER || header == Frames.AMQP_HEADER;
  }

  @Override
  public ClientEndpoint endpoint() {
    return connection.endpoint();
  }

  @Override
  public void onInput(ByteBuffer octets) {
    try {
      reader.feed(octets, connection);
    } catch (EndpointException e) {
      connection.onFailure(e);
    }
  }

  @Override
  public void setFrameMax(int octets) {
    reader.setMaxFrameSize(octets);
  }

  @Override
  public void stopReading() {
    reader.fail();
  }

  @Override
  public void writeHeartbeat(WireWriter out) {
    Frames.end(out, Frames.begin(out, Frames.TYPE_AMQP, 0));
  }

  @Override
  public int undecodedBytes() {
    return reader.undecodedBytes();
  }
}
