package io.quorate.chaos.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.operate.RabbitMq;
import io.quorate.chaos.operate.ReservedPort;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generated cases show no difference from RabbitMQ but the listed ones, and each of those.
 *
 * <p>System properties that begin with {@code differential.} change the run: {@code seed}; {@code
 * percent} of the cases; {@code cases}, a regular expression for names such as {@code queues 17};
 * and {@code rabbitmq} with {@code quorate}, the ports of running brokers as for {@link
 * Broker#local}.
 */
@Tag("differential")
class DifferentialIT {

  private static final long SEED = Long.getLong("differential.seed", 1);

  /** With seed 1 these show each listed difference. {@code chaos-tests/prove} runs all cases. */
  private static final int USUAL_PERCENT = 35;

  private static final int FEWEST_OF_KIND = 100;
  private static final int PERCENT = Integer.getInteger("differential.percent", USUAL_PERCENT);
  private static final String CASES = System.getProperty("differential.cases", ".*");

  /** Only the whole run compares the stream protocol and STOMP. */
  private static final boolean HAS_ALL_PROTOCOLS = PERCENT >= 100;

  private static final String PLUGINS =
      "rabbitmq_consistent_hash_exchange,rabbitmq_shovel,rabbitmq_shovel_management,"
          + "rabbitmq_federation,rabbitmq_federation_management"
          + (HAS_ALL_PROTOCOLS ? ",rabbitmq_stream,rabbitmq_stomp" : "");

  @TempDir Path directory;

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void everyDifferenceIsListed() throws Exception {
    String running = System.getProperty("differential.rabbitmq");
    if (running != null) {
      compare(Broker.local(running), Broker.local(System.getProperty("differential.quorate")));
      return;
    }
    Requirements.check(RabbitMq.obstacle());
    int streamPort = ReservedPort.next();
    int stompPort = ReservedPort.next();
    String listeners =
        "stream.listeners.tcp.1 = 127.0.0.1:%d\nstomp.listeners.tcp.1 = 127.0.0.1:%d\n"
            .formatted(streamPort, stompPort);
    // A health check asks both brokers whether they have a port of their own for STOMP.
    ClusterOptions options =
        ClusterOptions.named("differential")
            .withNodes(1)
            .with("stomp.port", String.valueOf(HAS_ALL_PROTOCOLS ? ReservedPort.next() : 0));
    try (Cluster cluster = Cluster.start(options);
        RabbitMq rabbitMq =
            RabbitMq.start(directory, PLUGINS, HAS_ALL_PROTOCOLS ? listeners : "")) {
      compare(
          new Broker("127.0.0.1", rabbitMq.amqpPort, rabbitMq.api(), streamPort, stompPort),
          new Broker(cluster.host(1), cluster.amqpPort(1), URI.create(cluster.apiUri(1))));
      ClusterExtension.assertClean(cluster, "DifferentialIT");
    }
  }

  private static void compare(Broker rabbitMq, Broker quorate) throws Exception {
    List<Mismatch> unlisted = new ArrayList<>();
    List<String> unseen = new ArrayList<>();
    Path report = Repository.module().resolve("target/differences.txt");
    for (Subject subject :
        HAS_ALL_PROTOCOLS ? Subject.all() : List.of(AmqpCases.SUBJECT, HttpCases.SUBJECT)) {
      List<Case> cases = cases(subject);
      Comparison comparison = new Comparison(rabbitMq, quorate, subject.differences());
      try {
        comparison.run(cases);
      } finally { // also if a broker has stopped answering
        unlisted.addAll(comparison.unlisted);
        unlisted.sort(Comparator.comparingInt(mismatch -> mismatch.steps().size()));
        Files.write(report, unlisted.stream().map(mismatch -> mismatch + "\n").toList());
      }
      System.out.printf("%s: %d cases of seed %d%n", subject, cases.size(), SEED);
      for (Difference difference : subject.differences()) {
        int count = comparison.occurrences.getOrDefault(difference, 0);
        System.out.printf("%6d %s%n", count, difference.inRabbitMq());
        if (count == 0 && !difference.isRare()) {
          unseen.add(difference.row());
        }
      }
    }
    assertThat(unlisted.stream().limit(5).toList())
        .as("the shortest of %d unlisted differences; all are in %s", unlisted.size(), report)
        .isEmpty();
    if (PERCENT >= USUAL_PERCENT && CASES.equals(".*")) {
      assertThat(unseen).as("listed differences that no case shows").isEmpty();
    }
  }

  private static List<Case> cases(Subject subject) {
    List<Case> cases = new ArrayList<>();
    for (Kind kind : subject.kinds()) {
      int count = Math.max(kind.count() * PERCENT / 100, Math.min(kind.count(), FEWEST_OF_KIND));
      for (int number = 0; number < count; number++) {
        if ((kind.name() + " " + number).matches(CASES)) {
          cases.add(new Case(SEED, kind, number));
        }
      }
    }
    return cases;
  }
}
