package io.quorate.raftqueue.link;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Attempts to open a TCP connection to a node, only to see whether the network lets it through. The
 * kernels of both machines do all the work, so the answer does not depend on a thread of either
 * node. Not thread-safe.
 */
final class Knocks implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Knocks.class);

  private static final int MAX_PENDING = 8;

  private final ArrayDeque<SocketChannel> pending = new ArrayDeque<>();

  void knock(InetSocketAddress address) {
    if (address.isUnresolved()) {
      return;
    }
    if (pending.size() == MAX_PENDING) {
      close(pending.remove());
    }
    try {
      SocketChannel channel = SocketChannel.open();
      pending.add(channel);
      channel.configureBlocking(false);
      channel.connect(address);
    } catch (IOException e) {
      LOG.debug("no answer from {}: {}", address, e.toString());
    }
  }

  /** Returns whether one of the attempts has succeeded, and then ends all of them. */
  boolean takeAnswer() {
    boolean isAnswered = pending.stream().anyMatch(Knocks::isConnected);
    if (isAnswered) {
      close();
    }
    return isAnswered;
  }

  private static boolean isConnected(SocketChannel channel) {
    try {
      return channel.isConnected() || (channel.isConnectionPending() && channel.finishConnect());
    } catch (IOException e) {
      return false; // a firewall may refuse instead of dropping
    }
  }

  /** Ends all attempts. Further ones may follow. */
  @Override
  public void close() {
    pending.forEach(Knocks::close);
    pending.clear();
  }

  private static void close(SocketChannel channel) {
    try {
      channel.close();
    } catch (IOException e) {
      LOG.debug("failed to close a connection cleanly", e);
    }
  }
}
