package io.quorate.raftqueue.link;

import io.quorate.raftqueue.system.FreePort;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A port that leads to another port of this machine, slowly, or not at all while it is cut. */
final class Cable implements AutoCloseable {

  private static final int PIECE_BYTES = 16 << 10;

  private final int port = FreePort.reserve();
  private final int target;
  private final int pauseMs;
  private final List<Closeable> sockets = new CopyOnWriteArrayList<>();
  private volatile ServerSocket server;

  /**
   * @param pauseMs after each 16 KiB
   */
  Cable(int target, int pauseMs) throws IOException {
    this.target = target;
    this.pauseMs = pauseMs;
    mend();
  }

  int port() {
    return port;
  }

  /** The connections that are open stay open and carry nothing. New ones are refused. */
  void cut() throws IOException {
    server.close();
  }

  void mend() throws IOException {
    ServerSocket opened = new ServerSocket();
    opened.setReuseAddress(true);
    opened.bind(new InetSocketAddress("127.0.0.1", port));
    server = opened;
    DaemonThreads.of(() -> accept(opened), "cable").start();
  }

  private void accept(ServerSocket opened) {
    try {
      while (true) {
        Socket from = opened.accept();
        sockets.add(from);
        Socket to = new Socket("127.0.0.1", target);
        sockets.add(to);
        DaemonThreads.of(() -> copy(from, to, opened), "cable").start();
        DaemonThreads.of(() -> copy(to, from, opened), "cable").start();
      }
    } catch (IOException e) {
      // cut
    }
  }

  private void copy(Socket from, Socket to, ServerSocket opened) {
    byte[] piece = new byte[PIECE_BYTES];
    try {
      for (int count; (count = from.getInputStream().read(piece)) >= 0; ) {
        if (!opened.isClosed()) {
          to.getOutputStream().write(piece, 0, count);
        }
        Thread.sleep((long) pauseMs * count / PIECE_BYTES);
      }
      if (!opened.isClosed()) {
        to.close();
      }
    } catch (IOException | InterruptedException e) {
      // closed
    }
  }

  @Override
  public void close() throws IOException {
    cut();
    for (Closeable socket : sockets) {
      socket.close();
    }
  }
}
