package io.quorate.chaos.workload;

import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.history.HistoryWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeoutException;

/**
 * A client on a thread of its own. It connects to the first of its nodes and, whenever the
 * connection ends, to the next, round and round, until it is stopped.
 */
public abstract class Client {

  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /**
   * Who it is.
   *
   * @param name of the process in the history
   * @param nodes that it connects to, in this order; then those that joined since
   * @param seed of its random choices
   */
  public record Identity(
      Cluster cluster, HistoryWriter history, String name, List<Integer> nodes, long seed) {

    /** The nodes that it can connect to now. */
    List<Integer> present() {
      return cluster.successors(nodes);
    }
  }

  final Random random;
  private final Identity identity;
  private final Thread thread;
  private volatile boolean stopping;

  Client(Identity identity) {
    this.identity = identity;
    this.random = new Random(identity.seed());
    this.thread = Daemons.thread(this::run, identity.name());
  }

  /** Connects to a node, and uses the connection until it ends or {@link #isStopping}. */
  abstract void visit(int node) throws IOException, TimeoutException, InterruptedException;

  /** Ends the connection at once; from any thread. */
  abstract void abortConnection();

  final Identity identity() {
    return identity;
  }

  final HistoryWriter history() {
    return identity.history();
  }

  final boolean isStopping() {
    return stopping;
  }

  public final void start() {
    thread.start();
  }

  private void run() {
    for (int attempt = 0; !stopping; attempt++) {
      List<Integer> nodes = identity.present();
      int node = nodes.get(attempt % nodes.size());
      try {
        visit(node);
      } catch (IOException | TimeoutException | ShutdownSignalException e) {
        Await.pause(RETRY_PAUSE); // the history has the reason
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /** From now on it acks whatever it holds and gets, and does not leave. */
  public void finish() {}

  /** Whether it is connected and holds no message. */
  boolean isIdle() {
    return true;
  }

  /** Closes its channel and opens another one. */
  void reconnect() {}

  /** Lets it come to an end: a publisher waits for its confirms, for a while. */
  public final void stop() {
    stopping = true;
  }

  /** Ends it at once. */
  public final void abort() {
    stopping = true;
    abortConnection();
  }

  /** Waits for its end; false if it takes longer than {@code limit}. */
  public final boolean join(Duration limit) {
    try {
      thread.join(Math.max(1, limit.toMillis()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }
}
