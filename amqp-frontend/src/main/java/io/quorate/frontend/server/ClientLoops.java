package io.quorate.frontend.server;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.concurrent.Executor;

/** The threads that serve the sockets of clients. */
final class ClientLoops extends MultiThreadIoEventLoopGroup {

  /**
   * How long a thread runs tasks before it looks at its sockets. With Netty's default, each request
   * of a client waits a second while deliveries to others keep coming.
   */
  private static final long TASKS_MS = 20;

  /**
   * @param threads 0 for one on each processor
   */
  ClientLoops(int threads, String name, long longestPauseNanos) {
    super(
        threads > 0 ? threads : Runtime.getRuntime().availableProcessors(),
        new DefaultThreadFactory(name, true),
        PausingIoHandler.factory(NioIoHandler.newFactory(), longestPauseNanos));
  }

  @Override
  protected IoEventLoop newChild(Executor executor, IoHandlerFactory sockets, Object... unused) {
    return new SingleThreadIoEventLoop(
        this, executor, sockets, Integer.MAX_VALUE, RejectedExecutionHandlers.reject(), TASKS_MS);
  }
}
