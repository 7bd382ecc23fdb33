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
  private final Amqp091Client client;
  private final CompletableFuture<Duration> longestWait = new CompletableFuture<>();
  private volatile boolean isStopping;

  Bystander(Site site) throws IOException {
    client = AMQP_091.open(site);
    client.subscribe(Site.QUEUE, 10);
    client.awaitAnswers();
    Daemons.thread(this::run, "bystander").start();
  }

  private void run() {
    try {
      long longest = 0;
      for (long round = 1; round == 1 || !isStopping; round++) {
        long began = System.nanoTime();
        client.publish(1, 100);
        client.receive(round);
        client.ackAll();
        client.declare(Site.QUEUE, Map.of());
        longest = Math.max(longest, System.nanoTime() - began);
        Await.pause(Duration.ofMillis(50));
      }
      longestWait.complete(Duration.ofNanos(longest));
    } catch (IOException | RuntimeException e) {
      longestWait.completeExceptionally(new IOException("the bystander failed: " + e, e));
    }
  }

  /** Returns its longest round of a confirm, a delivery and a declaration. */
  Duration stop() {
    isStopping = true;
    return longestWait.join();
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
