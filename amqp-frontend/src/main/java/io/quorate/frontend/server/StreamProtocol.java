package io.quorate.frontend.server;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.quorate.frontend.core.ClientEndpoint;
import io.quorate.frontend.core.ClientSocket;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.frontend.core.Peer;
import io.quorate.frontend.wire.WireWriter;
import io.quorate.streams.Address;
import io.quorate.streams.StreamConnection;
import io.quorate.streams.protocol.Command;
import io.quorate.streams.protocol.FrameException;
import io.quorate.streams.protocol.FrameReader;
import io.quorate.streams.protocol.FrameWriter;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;

/** RabbitMQ's stream protocol. */
final class StreamProtocol implements ClientProtocol {

  private final FrameReader reader = new FrameReader();
  private final StreamConnection connection;

  StreamProtocol(FrontendContext context, ClientSocket socket, Peer peer, Address reached) {
    this.connection = new StreamConnection(context, socket, peer, reader, reached);
  }

  /** With TLS the host is the name that the client asked for, which the certificate has. */
  static Address reachedAddress(Channel channel) {
    InetSocketAddress local = ClientAddress.of(channel).local();
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null && tls.engine().getSession() instanceof ExtendedSSLSession session) {
      for (SNIServerName name : session.getRequestedServerNames()) {
        if (name instanceof SNIHostName host) {
          return new Address(host.getAsciiName(), local.getPort());
        }
      }
    }
    return new Address(local.getAddress().getHostAddress(), local.getPort());
  }

  @Override
  public ClientEndpoint endpoint() {
    return connection.endpoint();
  }

  @Override
  public void onInput(ByteBuffer octets) {
    try {
      reader.feed(octets, connection);
    } catch (FrameException e) {
      connection.onFailure(e);
    }
  }

  @Override
  public void setFrameMax(int octets) {
    reader.setMaxSize(octets);
  }

  @Override
  public void stopReading() {
    reader.fail();
  }

  @Override
  public void writeHeartbeat(WireWriter out) {
    new FrameWriter(out, Command.HEARTBEAT.key(), 1).end();
  }

  @Override
  public int undecodedBytes() {
    return connection.undecodedBytes();
  }
}
