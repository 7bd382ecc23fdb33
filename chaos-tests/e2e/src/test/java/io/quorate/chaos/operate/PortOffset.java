package io.quorate.chaos.operate;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;

/**
 * An offset for {@code deploy/local/cluster} whose ports no other test gets until it is closed, in
 * any process. Different offsets are not enough for that: with a difference of 20 or 1,000, one
 * cluster has a port that the other needs for something else.
 *
 * @param claim listens on a port that a node 0 would have
 */
record PortOffset(int value, ServerSocket claim) implements AutoCloseable {

  static final int AMQP = 5671;
  static final int RAFT = 6670;
  static final int ADMIN = 7670;

  /** To these the launcher adds the offset and the number of the node. */
  private static final List<Integer> BASES = List.of(5660, AMQP, RAFT, ADMIN, 15671, 15691);

  private static final int MAX_NODES = 9;
  private static final int FIRST = 3_000;
  private static final int STEP = 30;
  private static final int COUNT = 32;

  static PortOffset reserve() {
    IOException taken = null;
    for (int offset = FIRST; offset < FIRST + COUNT * STEP; offset += STEP) {
      try {
        return claim(offset);
      } catch (IOException e) {
        taken = e;
      }
    }
    throw new UncheckedIOException("each port offset has a port that is in use", taken);
  }

  private static PortOffset claim(int offset) throws IOException {
    PortOffset claimed = new PortOffset(offset, listen(BASES.get(0) + offset));
    try {
      for (int port : claimed.ports()) {
        listen(port).close();
      }
      return claimed;
    } catch (IOException e) {
      claimed.close();
      throw e;
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  int port(int base, int node) {
    return base + node + value;
  }

  List<Integer> ports() {
    return BASES.stream()
        .flatMap(base -> IntStream.rangeClosed(1, MAX_NODES).mapToObj(node -> port(base, node)))
        .toList();
  }

  @Override
  public void close() {
    try {
      claim.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
