package io.quorate.frontend.server;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.util.concurrent.ThreadAwareExecutor;
import io.quorate.raftqueue.thread.Saturation;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The sockets of an event loop. Under CPU saturation the loop sleeps for a moment between two looks
 * at busy sockets, so that it finds more to do at each. Sockets are busy if the last look found
 * input without waiting: a message that arrives alone is never delayed. Tasks for the loop wait
 * too, and do not wake it. As a channel's own handler otherwise.
 */
final class PausingIoHandler implements IoHandler {

  private final IoHandler io;
  private final long longestPauseNanos;
  private final LookWithoutWaiting look = new LookWithoutWaiting();
  private boolean busy;
  private volatile boolean pausing;

  private PausingIoHandler(IoHandler io, long longestPauseNanos) {
    this.io = io;
    this.longestPauseNanos = longestPauseNanos;
  }

  static IoHandlerFactory factory(IoHandlerFactory factory, long longestPauseNanos) {
    if (longestPauseNanos == 0) {
      return factory;
    }
    return new IoHandlerFactory() {
      @Override
      public IoHandler newHandler(ThreadAwareExecutor executor) {
        return new PausingIoHandler(factory.newHandler(executor), longestPauseNanos);
      }

      @Override
      public boolean isChangingThreadSupported() {
        return factory.isChangingThreadSupported();
      }
    };
  }

  @Override
  public int run(IoHandlerContext context) {
    long pause = busy ? Saturation.MACHINE.share(longestPauseNanos) : 0;
    if (pause > 0) {
      pausing = true;
      if (context.canBlock()) { // after pausing is set: a task that comes later may count on it
        LockSupport.parkNanos(pause);
      }
      pausing = false;
    }
    int handled = io.run(look.in(context));
    busy = handled > 0;
    return busy || !context.canBlock() ? handled : io.run(context);
  }

  @Override
  public void wakeup() {
    if (!pausing) {
      io.wakeup();
    }
  }

  @Override
  public void initialize() {
    io.initialize();
  }

  @Override
  public void prepareToDestroy() {
    io.prepareToDestroy();
  }

  @Override
  public void destroy() {
    io.destroy();
  }

  @Override
  public IoRegistration register(IoHandle handle) throws Exception {
    return io.register(handle);
  }

  @Override
  public boolean isCompatible(Class<? extends IoHandle> type) {
    return io.isCompatible(type);
  }

  private static final class LookWithoutWaiting implements IoHandlerContext {

    private @Nullable IoHandlerContext context;

    IoHandlerContext in(IoHandlerContext loop) {
      context = loop;
      return this;
    }

    @Override
    public boolean canBlock() {
      return false;
    }

    @Override
    public long delayNanos(long nowNanos) {
      return Objects.requireNonNull(context).delayNanos(nowNanos);
    }

    @Override
    public long deadlineNanos() {
      return Objects.requireNonNull(context).deadlineNanos();
    }
  }
}
