package io.quorate.frontend.server;

import io.quorate.amqp.channel.Channel;
import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.connection.Transport;
import io.quorate.amqp.protocol.FrameDecoder;
import io.quorate.amqp.protocol.FrameWriter;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.frontend.core.ClientEndpoint;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.frontend.core.LoginSettings;
import io.quorate.frontend.core.Peer;
import io.quorate.frontend.wire.WireWriter;
import java.nio.ByteBuffer;

/** AMQP 0-9-1, and clients that have not said yet what they speak. */
final class Amqp091Protocol implements ClientProtocol {

  private final FrameDecoder decoder;
  private final Connection connection;

  Amqp091Protocol(FrontendContext context, Transport socket, Peer peer) {
    this.decoder = FrameDecoder.forServer(context.settings().size(LoginSettings.INITIAL_FRAME_MAX));
    this.connection = new Connection(context, socket, peer, decoder, Channel::new);
  }

  /** The client speaks another protocol. */
  void abandon() {
    connection.endpoint().abandon();
  }

  @Override
  public ClientEndpoint endpoint() {
    return connection.endpoint();
  }

  @Override
  public void onInput(ByteBuffer octets) {
    try {
      decoder.feed(octets, connection);
    } catch (ProtocolException e) {
      connection.onMalformedInput(e);
    }
  }

  @Override
  public void setFrameMax(int octets) {
    decoder.setFrameMax(octets);
  }

  @Override
  public void stopReading() {
    decoder.fail();
  }

  @Override
  public void writeHeartbeat(WireWriter out) {
    FrameWriter.heartbeat(out);
  }

  @Override
  public int undecodedBytes() {
    return decoder.undecodedBytes();
  }
}
