package io.quorate.raftqueue.system;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Chooses a port for a node whose address must be known before the node listens. */
public final class FreePort {

  private FreePort() {}

  /**
   * Returns a free port of the loopback address. For the next minute, Linux gives that port to no
   * socket that asks for any free port. A server that names the port can listen on it at once.
   */
  public static int reserve() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket server = new ServerSocket(0, 1, loopback);
        Socket client = new Socket(loopback, server.getLocalPort())) {
      // The side that closes a connection first stays in the state TIME_WAIT, which holds the port.
      server.accept().close();
      return client.getPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
