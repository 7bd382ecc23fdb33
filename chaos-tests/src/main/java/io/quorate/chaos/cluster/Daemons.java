package io.quorate.chaos.cluster;

/** Threads that do not keep the harness from ending when a node never answers them. */
public final class Daemons {

  private Daemons() {}

  /** Returns a thread that is not started yet. */
  public static Thread thread(Runnable task) {
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    return thread;
  }

  /** As {@link #thread(Runnable)}, with a name. */
  public static Thread thread(Runnable task, String name) {
    Thread thread = thread(task);
    thread.setName(name);
    return thread;
  }
}
