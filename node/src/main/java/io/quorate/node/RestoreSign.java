package io.quorate.node;

import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says on the Raft port that this node restores a backup, so that no other node of {@code
 * cluster.nodes} restores a second cluster meanwhile.
 */
final class RestoreSign implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("Node");
  private static final byte[] TEXT = "quorate restores\n".getBytes(StandardCharsets.US_ASCII);
  private static final int READ_TIMEOUT_MS = 500;

  private final ServerSocket port;
  private final Thread thread;

  RestoreSign(String host, int number) throws IOException {
    port = new ServerSocket(number, 0, host.equals("*") ? null : InetAddress.getByName(host));
    thread = DaemonThreads.of(this::answer, "quorate-restore-sign");
    thread.start();
  }

  private void answer() {
    while (!port.isClosed()) {
      try (Socket caller = port.accept()) {
        caller.getOutputStream().write(TEXT);
      } catch (IOException e) {
        LOG.debug("a caller was not told of the restore: {}", e.toString());
      }
    }
  }

  /** Returns whether a connection leads to a sign. A running node sends nothing first. */
  static boolean isAt(Socket connection) {
    try {
      connection.setSoTimeout(READ_TIMEOUT_MS);
      return Arrays.equals(connection.getInputStream().readNBytes(TEXT.length), TEXT);
    } catch (IOException e) {
      return false;
    }
  }

  /** The port is free only when the thread has left it. */
  @Override
  public void close() throws IOException {
    port.close();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
