package io.quorate.chaos.limits;

import static io.quorate.chaos.limits.Protocol.AMQP_091;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Daemons;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A client in another virtual host, which keeps sending small messages through a queue. */
final class Bystander implements Closeable {
  /**
   * A confirm, a delivery and a declaration.
   *
   * @param work the processor time of the node meanwhile, which tells a busy node from a starved
   *     one
   */
  record Round(Duration time, Duration work) {}

  private final ProcessHandle node;
  private final Amqp091Client client;
  private final CompletableFuture<Round> longestWait = new CompletableFuture<>();
  private volatile boolean isStopping;

  Bystander(Site site) throws IOException {
    node = ProcessHandle.of(site.cluster().pid(site.node())).orElseThrow();
    client = AMQP_091.open(site);
    client.subscribe(Site.QUEUE, 10);
    client.awaitAnswers();
    Daemons.thread(this::run, "bystander").start();
  }

  private void run() {
    try {
      Round longest = new Round(Duration.ZERO, Duration.ZERO);
      for (long round = 1; round == 1 || !isStopping; round++) {
        Duration workBefore = work();
        long began = System.nanoTime();
        client.publish(1, 100);
        client.receive(round);
        client.ackAll();
        client.declare(Site.QUEUE, Map.of());
        Duration time = Duration.ofNanos(System.nanoTime() - began);
        if (time.compareTo(longest.time()) > 0) {
          longest = new Round(time, work().minus(workBefore));
        }
        Await.pause(Duration.ofMillis(50));
      }
      longestWait.complete(longest);
    } catch (IOException | RuntimeException e) {
      longestWait.completeExceptionally(new IOException("the bystander failed: " + e, e));
    }
  }

  private Duration work() {
    return node.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** Returns its longest round. */
  Round stop() {
    isStopping = true;
    return longestWait.join();
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
