package io.quorate.raftqueue.link;

import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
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

  private static final long LOOKUP_MS = 10;
  private static final Executor RESOLVERS = DaemonThreads.asNeeded("link-resolver");

  private final ArrayDeque<SocketChannel> pending = new ArrayDeque<>();
  private @Nullable CompletableFuture<InetSocketAddress> lookup;
  private @Nullable InetSocketAddress address;

  void knock(Supplier<InetSocketAddress> resolver) {
    // If DNS is slow, the attempt takes the address that an earlier one has asked for.
    if (lookup == null || lookup.isDone()) {
      InetSocketAddress earlier = lookup == null ? null : lookup.join();
      lookup = CompletableFuture.supplyAsync(resolver, RESOLVERS);
      address = lookup.copy().completeOnTimeout(earlier, LOOKUP_MS, TimeUnit.MILLISECONDS).join();
    }
    if (address == null || address.isUnresolved()) {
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
