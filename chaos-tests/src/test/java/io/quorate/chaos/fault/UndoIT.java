package io.quorate.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import io.quorate.chaos.load.SideTraffic;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A purge is undone by the command line, although the queue's leader is killed during the restore.
 */
@Tag("crashes")
class UndoIT {

  private static final int MESSAGES = Integer.getInteger("quorate.undo.messages", 100_000);
  private static final String QUEUE = "orders";
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @Test
  void eachMessageReturnsOnceAndInOrder() throws Exception {
    try (Cluster cluster = Cluster.start(ClusterOptions.named("undo"))) {
      Messages messages = new Messages(0, MESSAGES, 100);
      SideTraffic.declare(cluster, 1, QUEUE);
      BulkClient.publish(cluster, 1, QUEUE, messages);
      quorate(cluster, 1, "queue purge " + QUEUE);
      // The restore cannot end before the kill, however fast the machine is.
      quorate(cluster, 1, "policy set cap ^orders$ max-length=" + (MESSAGES - 1));
      int leader = cluster.leaderOf(QUEUE);
      int other = cluster.nodesExcept(leader).get(0);

      try (SideTraffic traffic = new SideTraffic(cluster, other)) {
        long began = System.nanoTime();
        CompletableFuture<Void> first =
            CompletableFuture.runAsync(
                () -> command(cluster, leader, "trash restore " + QUEUE).run());
        Await.until(
            "a quarter has returned",
            LIMIT,
            () -> cluster.admin(other).queue(QUEUE).ready() > MESSAGES / 4);
        cluster.kill(leader);
        quorate(cluster, other, "policy delete cap");
        Await.until(
            "all have returned",
            LIMIT,
            () -> cluster.admin(other).queue(QUEUE).ready() >= MESSAGES);
        System.out.printf(
            "undo: %d messages have returned in %d s%n",
            MESSAGES, Duration.ofNanos(System.nanoTime() - began).toSeconds());
        cluster.start(leader);
        first.join();
      }

      assertThat(quorate(cluster, other, "trash restore " + QUEUE))
          .startsWith(String.format(Locale.ROOT, "restored %,d of %<,d messages", MESSAGES));
      BulkClient.consume(cluster, other, QUEUE, messages);
      Await.until("no message is left", LIMIT, () -> cluster.admin(other).queue(QUEUE).isEmpty());
      ClusterExtension.assertClean(cluster, "UndoIT");
    }
  }

  private static String quorate(Cluster cluster, int node, String line) {
    return command(cluster, node, line).runSuccessfully().out();
  }

  private static Command command(Cluster cluster, int node, String line) {
    String words = "--timeout 60s --endpoint " + cluster.admin(node).address() + " " + line;
    return Command.of(
            Stream.concat(
                    Stream.of(cluster.distribution().resolve("bin/quorate").toString()),
                    Stream.of(words.split(" ")))
                .toArray(String[]::new))
        .withTimeout(LIMIT);
  }
}
