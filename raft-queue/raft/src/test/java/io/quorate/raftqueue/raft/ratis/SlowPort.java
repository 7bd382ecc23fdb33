package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** A port on loopback that forwards each connection to another port, slowly or late. */
public final class SlowPort implements AutoCloseable {
  private final ServerSocket server = new ServerSocket();

  /** Of each connection and direction; 0 for no limit. */
  public volatile int bytesPerSecond;

  /** In each direction. Must not fall while bytes are on their way. */
  public volatile int delayMs;

  /** Whether all bytes get lost while the connections stay open, as if the target had no power. */
  volatile boolean isDropping;

  /** Whether the next append stream breaks at its first reply, which gets lost. */
  public final AtomicBoolean losesFirstReply = new AtomicBoolean();

  /** Of all connections, in both directions. */
  public final AtomicLong forwardedBytes = new AtomicLong();

  public SlowPort(int target) throws IOException {
    server.setReceiveBufferSize(32 << 10);
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    DaemonThreads.of(() -> accept(target), "slow-port").start();
  }

  public int port() {
    return server.getLocalPort();
  }

  private void accept(int target) {
    while (!server.isClosed()) {
      try {
        forward(server.accept(), target);
      } catch (IOException e) {
        // This port is closed, or the target is not open yet.
      }
    }
  }

  private void forward(Socket near, int target) throws IOException {
    try {
      Socket far = new Socket(InetAddress.getLoopbackAddress(), target);
      if (losesFirstReply.get()) {
        DaemonThreads.of(() -> loseFirstReply(near, far), "slow-port-loss").start();
      } else {
        connect(near, far);
      }
    } catch (IOException e) {
      near.close();
    }
  }

  private void connect(Socket near, Socket far) {
    DaemonThreads.of(() -> copy(near, far), "slow-port-there").start();
    DaemonThreads.of(() -> copy(far, near), "slow-port-back").start();
  }

  private void loseFirstReply(Socket near, Socket far) {
    try {
      byte[] start = near.getInputStream().readNBytes(3);
      far.getOutputStream().write(start);
      boolean isHttp2 = new String(start, StandardCharsets.US_ASCII).equals("PRI");
      if (isHttp2 || !losesFirstReply.getAndSet(false)) {
        connect(near, far);
        return;
      }
      DaemonThreads.of(() -> copy(near, far), "slow-port-there").start();
      far.getInputStream().read();
      near.close();
    } catch (IOException e) {
      // One side has closed the connection.
    }
  }

  private void copy(Socket from, Socket to) {
    ScheduledExecutorService wire =
        Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("slow-port-wire"));
    try (from;
        to) {
      to.setTcpNoDelay(true);
      while (true) {
        byte[] bytes = new byte[8 << 10];
        int count = from.getInputStream().read(bytes);
        if (count < 0) {
          return;
        }
        if (isDropping) {
          continue;
        }
        forwardedBytes.addAndGet(count);
        int rate = bytesPerSecond;
        if (rate > 0) {
          Thread.sleep(1_000L * count / rate);
        }
        wire.schedule(
            () -> {
              to.getOutputStream().write(bytes, 0, count);
              return null;
            },
            delayMs,
            TimeUnit.MILLISECONDS);
      }
    } catch (IOException | InterruptedException e) {
      // One side has closed the connection.
    } finally {
      wire.shutdownNow();
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
