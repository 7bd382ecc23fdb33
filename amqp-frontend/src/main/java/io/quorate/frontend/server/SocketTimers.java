package io.quorate.frontend.server;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The timers of one socket, cancelled with it: a waiting timer would keep the memory of a closed
 * connection. For the socket's event loop only.
 */
final class SocketTimers {

  private final EventLoop loop;
  private final Set<ScheduledFuture<?>> waiting = new HashSet<>();
  private boolean cancelled;

  SocketTimers(EventLoop loop) {
    this.loop = loop;
  }

  /** Runs the task after a delay, unless the socket is closed then. */
  void schedule(long delayMs, Runnable task) {
    if (cancelled) {
      return;
    }
    ScheduledFuture<?> timer = loop.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    waiting.add(timer);
    timer.addListener(done -> waiting.remove(timer));
  }

  /** The socket is closed. */
  void cancelAll() {
    cancelled = true;
    // a cancelled timer removes itself from the set
    Set.copyOf(waiting).forEach(timer -> timer.cancel(false));
  }
}
