package io.quorate.chaos.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Delays the connections between the nodes of a cluster. It is a proxy in this process, because not
 * every kernel has netem. Install it before the nodes start.
 */
public final class DelayLine implements AutoCloseable {

  private static final int CHUNK_BYTES = 64 << 10;
  private static final int MAX_CHUNKS = 1024;

  /** Has no bytes at the end of the stream. */
  private record Chunk(ByteBuffer bytes, long dueNanos) {}

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile long oneWayNanos;

  /** Leads all connections to the Raft ports through this line, at first without a delay. */
  public void install(Cluster cluster) {
    for (int to : cluster.nodes()) {
      try {
        ServerSocket server =
            new ServerSocket(0, 100, InetAddress.getByName(cluster.network().clientAddress()));
        server.setSoTimeout(200); // to notice the end
        int port = Cluster.RAFT_PORT + to;
        threads.execute(() -> accept(server, cluster.host(to), port));
        for (int from : cluster.nodesExcept(to)) {
          cluster.network().divert(from, to, port, server.getLocalPort());
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  public void setRoundTrip(Duration roundTrip) {
    oneWayNanos = roundTrip.toNanos() / 2;
  }

  private void accept(ServerSocket server, String host, int port) {
    while (!threads.isShutdown()) {
      Socket near = null;
      try {
        near = server.accept();
        Socket far = new Socket(host, port);
        forward(near, far);
        forward(far, near);
      } catch (IOException e) { // no connection came, or the node does not listen yet
        if (near != null) {
          close(near);
        }
      }
    }
    close(server);
  }

  private void forward(Socket from, Socket to) throws IOException {
    to.setTcpNoDelay(true);
    BlockingQueue<Chunk> chunks = new ArrayBlockingQueue<>(MAX_CHUNKS);
    InputStream in = from.getInputStream();
    OutputStream out = to.getOutputStream();
    threads.submit(
        () -> {
          byte[] buffer = new byte[CHUNK_BYTES];
          try {
            for (int count; (count = in.read(buffer)) > 0; ) {
              chunks.put(chunk(Arrays.copyOf(buffer, count)));
            }
          } finally {
            chunks.offer(chunk(new byte[0]), 1, TimeUnit.MINUTES);
          }
          return null;
        });
    threads.submit(
        () -> {
          try (from;
              to) {
            for (Chunk chunk = chunks.take(); chunk.bytes.hasRemaining(); chunk = chunks.take()) {
              LockSupport.parkNanos(chunk.dueNanos - System.nanoTime());
              out.write(chunk.bytes.array(), chunk.bytes.arrayOffset(), chunk.bytes.limit());
            }
          }
          return null;
        });
  }

  private Chunk chunk(byte[] bytes) {
    return new Chunk(ByteBuffer.wrap(bytes), System.nanoTime() + oneWayNanos);
  }

  private static void close(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
