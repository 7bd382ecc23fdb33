package io.quorate.chaos.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Repository;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three small nodes replicate floods of large messages. It runs only if it is named. */
class LargeMessagesProof {
  private static final int HEAP_MIB = Integer.getInteger("quorate.large.heap", 256);
  private static final int PUBLISHERS = Integer.getInteger("quorate.large.publishers", 18);
  private static final boolean HAS_TLS = Boolean.getBoolean("quorate.large.tls");
  private static final int TLS_PORT = 25_671;
  private static final int QUEUES = 3;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir Path directory;

  private final byte[] body = new byte[15 << 20];
  private final Set<String> confirmed = ConcurrentHashMap.newKeySet();
  private final Set<String> intact = ConcurrentHashMap.newKeySet();
  private final Queue<Connection> connections = new ConcurrentLinkedQueue<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @Test
  void nodesStayUpWhileOneFreezesCatchesUpAndRestarts() throws Exception {
    new Random(1).nextBytes(body);
    ClusterOptions options = ClusterOptions.named("large").with("shards", "" + QUEUES);
    options = HAS_TLS ? withTls(options) : options;
    try (Cluster cluster =
        Cluster.start(options.withJavaOptions(options.javaOptions() + " -Xmx" + HEAP_MIB + "m"))) {
      Channel channel = open(cluster, 1);
      for (int queue = 0; queue < QUEUES; queue++) {
        channel.queueDeclare("q" + queue, true, false, false, null);
      }
      flood("all nodes", cluster, cluster.nodes());
      cluster.pause(3);
      flood("one is frozen", cluster, cluster.nodesExcept(3));
      cluster.resume(3);
      consume(cluster);
      flood("it catches up beside consumers", cluster, cluster.nodes());
      cluster.kill(2);
      cluster.start(2);
      Await.until("all confirmed messages", LIMIT, () -> intact.containsAll(confirmed));
      cluster.replicas().awaitRest(LIMIT);
      assertThat(cluster.nodes()).allMatch(cluster::isRunning);
    } finally {
      threads.shutdownNow();
      connections.forEach(connection -> connection.abort(100));
    }
  }

  /** Encrypts the connections of clients and those between the nodes. */
  private ClusterOptions withTls(ClusterOptions options) {
    Repository.prepareDistribution(directory);
    Command.of(
            "sh",
            "-ec",
            "umask 077; dist/bin/quorate cluster key >cluster; openssl ecparam -name prime256v1 -genkey -out key;"
                + " openssl req -x509 -key key -subj /CN=node -out crt")
        .withDirectory(directory)
        .runSuccessfully();
    return options
        .with("cluster.key", directory.resolve("cluster").toString())
        .with("amqp.tls-port", "" + TLS_PORT)
        .with("tls.certificate", directory.resolve("crt").toString())
        .with("tls.key", directory.resolve("key").toString());
  }

  private void flood(String phase, Cluster cluster, List<Integer> nodes) throws Exception {
    List<Callable<Boolean>> publishers = new ArrayList<>();
    for (int i = 0; i < PUBLISHERS; i++) {
      Channel channel = open(cluster, nodes.get(i % nodes.size()));
      String queue = "q" + i / nodes.size() % QUEUES;
      String id = phase + i;
      publishers.add(
          () -> {
            channel.confirmSelect();
            channel.basicPublish(
                "", queue, new AMQP.BasicProperties.Builder().messageId(id).build(), body);
            return channel.waitForConfirms() && confirmed.add(id);
          });
    }
    for (Future<Boolean> one : threads.invokeAll(publishers, LIMIT.toSeconds(), TimeUnit.SECONDS)) {
      assertThat(one.get()).as(phase).isTrue();
    }
    assertThat(cluster.nodes()).as(phase).allMatch(cluster::isRunning);
    System.out.println("large: " + phase + ": " + confirmed.size() + " confirmed so far");
  }

  private void consume(Cluster cluster) throws Exception {
    for (int node : cluster.nodes()) {
      Channel channel = open(cluster, node);
      channel.basicQos(5);
      for (int queue = 0; queue < QUEUES; queue++) {
        channel.basicConsume(
            "q" + queue,
            false,
            (tag, delivery) -> {
              if (Arrays.equals(delivery.getBody(), body)) {
                intact.add(delivery.getProperties().getMessageId());
              }
              channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            },
            tag -> {});
      }
    }
  }

  private Channel open(Cluster cluster, int node) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(cluster.amqpUri(node));
    if (HAS_TLS) {
      factory.useSslProtocol();
      factory.setPort(TLS_PORT);
    }
    factory.setAutomaticRecoveryEnabled(false);
    Connection connection = factory.newConnection();
    connections.add(connection);
    return connection.createChannel();
  }
}
