package io.quorate.raftqueue.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Offers a port of 127.0.0.1 at {@link #HOST}, with a delay in each direction. */
final class DistantPort implements AutoCloseable {
  static final String HOST = "127.0.0.2";

  private final ServerSocket server;
  private final long delayNanos;
  private final ExecutorService readers = Executors.newCachedThreadPool();
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile boolean isCut;

  DistantPort(int port, Duration delay) throws IOException {
    server = new ServerSocket(port, 100, InetAddress.getByName(HOST));
    delayNanos = delay.toNanos();
    readers.execute(() -> accept(port));
  }

  /** While cut, all bytes are dropped, also those on their way. */
  void setCut(boolean cut) {
    isCut = cut;
    if (!cut) {
      sockets.forEach(this::close);
    }
  }

  private void accept(int port) {
    while (!server.isClosed()) {
      Socket near = null;
      try {
        near = server.accept();
        Socket far = new Socket("127.0.0.1", port);
        forward(near, far);
        forward(far, near);
      } catch (IOException e) { // the node does not listen yet, or the test is over
        if (near != null) {
          close(near);
        }
      }
    }
  }

  private void forward(Socket from, Socket to) throws IOException {
    sockets.add(from);
    to.setTcpNoDelay(true);
    InputStream in = from.getInputStream();
    readers.execute(
        () -> {
          ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
          byte[] buffer = new byte[64 << 10];
          try {
            for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
              byte[] bytes = Arrays.copyOf(buffer, count);
              writer.schedule(() -> write(to, bytes), delayNanos, TimeUnit.NANOSECONDS);
            }
          } catch (IOException e) {
            close(from);
          }
          writer.schedule(() -> close(to), delayNanos, TimeUnit.NANOSECONDS);
          writer.shutdown();
        });
  }

  private void write(Socket to, byte[] bytes) {
    try {
      if (!isCut) {
        to.getOutputStream().write(bytes);
      }
    } catch (IOException e) {
      close(to);
    }
  }

  private void close(Socket socket) {
    sockets.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    sockets.forEach(this::close);
    readers.shutdown();
  }
}
