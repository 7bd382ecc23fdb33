package io.quorate.chaos.operate;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * Chooses the port of a program that a test is about to start. The product's {@code FreePort} works
 * in the same way, but the end-to-end tests must not use classes of the product.
 */
public final class ReservedPort {

  private ReservedPort() {}

  /** Returns a loopback port that, for a minute, only a server that names the port can get. */
  public static int next() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket server = new ServerSocket(0, 1, loopback);
        Socket client = new Socket(loopback, server.getLocalPort())) {
      // Closing the server's side first leaves it in TIME_WAIT, and Linux assigns no such port.
      server.accept().close();
      return client.getPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
